namespace Cavra.Actors.Contracts.Architecture;

public sealed class ChangeKindSeamTests
{
    /// <summary>These two recognize who may read what, which is policy and not a kind's way of making a change.</summary>
    private static readonly string[] Exceptions = ["ReadGrantPlanner.cs", "PrivilegedPreviewRule.cs"];

    [Theory]
    [InlineData("src/Core/Domain/Sessions")]
    [InlineData("src/Core/Policy/Plans")]
    [InlineData("src/Grains/Runbooks")]
    public void PlannerStateMachineAndViews_NameNoKindOfChange(string folder)
    {
        var files = SourceTree.ListFiles(folder).Where(file => !Exceptions.Contains(Path.GetFileName(file))).ToList();

        files.ShouldNotBeEmpty();
        SourceTree.FindOccurrences(files, "HostChangeKind", "DatabaseChangeKind", "KubernetesChangeKind", "step.Database is", "step.Cluster is")
            .ShouldBeEmpty();
    }
}

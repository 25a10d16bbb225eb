namespace Cavra.Actors.Contracts.Architecture;

public sealed class TargetKindSeamTests
{
    /// <summary>It recognizes who may read what, which is policy and not a kind's way of making a change.</summary>
    private const string Exception = "ReadGrantPlanner.cs";

    [Theory]
    [InlineData("src/Core/Domain/Sessions")]
    [InlineData("src/Core/Policy/Plans")]
    [InlineData("src/Grains/Runbooks")]
    public void PlannerStateMachineAndViews_NeverTestTheKindOfATarget(string folder)
    {
        var files = SourceTree.ListFiles(folder).Where(file => Path.GetFileName(file) != Exception).ToList();

        files.ShouldNotBeEmpty();
        SourceTree.FindOccurrences(files, "HostKind", "DatabaseKind", "ClusterKind", "step.Database is", "step.Cluster is").ShouldBeEmpty();
    }
}

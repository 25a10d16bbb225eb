namespace Cavra.Actors.Simulation.Model;

public class ModelPurityTests
{
    /// <summary>The model is the reference that the grains are checked against, so it must not use their code or types.</summary>
    [Fact]
    public void Model_SourceFiles_ImportNoProductionNamespaces()
    {
        var folder = Path.Combine(SourceRootLocator.FindRoot(), "tests", "Simulation", "Model");
        var files = Directory.GetFiles(folder, "*.cs");

        files.Length.ShouldBeGreaterThan(10);
        foreach (var file in files)
            foreach (var line in File.ReadLines(file).Where(l => l.StartsWith("using ", StringComparison.Ordinal)))
                line.ShouldMatch(@"^using (static Cavra\.Actors\.Simulation\.Model\.|System)", Path.GetFileName(file));
    }
}

namespace Cavra.Actors.WorkerAgent.Tests.Hosting;

/// <summary>Hazard B03: the worker's code never reads the wall clock, so an incorrect clock has no effect.</summary>
public class WorkerClockTests
{
    private static readonly string[] WallClockApis = ["UtcNow", "GetLocalNow", "DateTime.Now", "DateTimeOffset.Now", "DateTime.Today"];

    [Fact]
    public void B03_WorkerSource_NeverReadsWallClock()
    {
        var violations = Directory.EnumerateFiles(GetWorkerSourceFolder(), "*.cs", SearchOption.AllDirectories)
            // A certificate's validity is wall-clock time, also for TLS itself. No step or lease depends on this check.
            .Where(file => Path.GetFileName(file) != "WorkerCertificateRenewer.cs")
            .SelectMany(file => File.ReadLines(file).Select((line, index) => (Place: $"{Path.GetFileName(file)}:{index + 1}", Line: line)))
            .Where(l => WallClockApis.Any(word => l.Line.Contains(word, StringComparison.Ordinal))).Select(l => l.Place);
        violations.ShouldBeEmpty();
    }

    private static string GetWorkerSourceFolder()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent;
        return Path.Combine(folder!.FullName, "src", "WorkerAgent");
    }
}

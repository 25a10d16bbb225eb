namespace Cavra.Actors.WorkerAgent.Tests.Hosting;

/// <summary>Hazard B03: the worker's code never reads the wall clock, so an incorrect clock has no effect.</summary>
public class WorkerClockTests
{
    private static readonly string[] WallClocks = ["UtcNow", "GetLocalNow", "DateTime.Now", "DateTimeOffset.Now", "DateTime.Today"];

    [Fact]
    public void B03_NoLineOfTheWorkerReadsAWallClock()
    {
        var read = Directory.EnumerateFiles(Folder(), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => File.ReadLines(file).Select((line, at) => (Place: $"{Path.GetFileName(file)}:{at + 1}", Line: line)))
            .Where(l => WallClocks.Any(word => l.Line.Contains(word, StringComparison.Ordinal))).Select(l => l.Place);
        read.ShouldBeEmpty();
    }

    private static string Folder()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent;
        return Path.Combine(folder!.FullName, "src", "WorkerAgent");
    }
}

using Cavra.Actors.Telemetry.Logging;

namespace Cavra.Actors.WorkerAgent.Tests.Logging;

public sealed class LogFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-log-").FullName;

    private string Name => Path.Combine(_folder, "api.log");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void AtItsLimit_TheNewestKeepsTheName_AndTheOldestGoes()
    {
        using (var file = new RollingLogFile(Name, maxBytes: 4, maxFileCount: 3))
            foreach (var line in (string[])["one\n", "two\n", "three\n", "four\n"])
                file.AppendLines(System.Text.Encoding.UTF8.GetBytes(line));

        Directory.GetFiles(_folder).Select(Path.GetFileName).Order().ShouldBe(["api.1.log", "api.2.log", "api.log"]);
        File.ReadAllText(Name).ShouldBe("four\n");
        File.ReadAllText(Path.Combine(_folder, "api.1.log")).ShouldBe("three\n");
        File.ReadAllText(Path.Combine(_folder, "api.2.log")).ShouldBe("two\n");
    }

    /// <summary>The size limit and the file count limit must also hold across restarts.</summary>
    [Fact]
    public void OpenedAgainAtItsLimit_BeginsANewFile_AndGoesOn()
    {
        using (var file = new RollingLogFile(Name, maxBytes: 4, maxFileCount: 2)) file.AppendLines("one\n"u8);
        using (var file = new RollingLogFile(Name, maxBytes: 4, maxFileCount: 2))
            foreach (var line in (string[])["2\n", "3\n", "4\n", "5\n"]) file.AppendLines(System.Text.Encoding.UTF8.GetBytes(line));

        File.ReadAllText(Name).ShouldBe("4\n5\n");
        File.ReadAllText(Path.Combine(_folder, "api.1.log")).ShouldBe("2\n3\n");
        Directory.GetFiles(_folder).Length.ShouldBe(2);
    }

    [Fact]
    public void OpenedAgain_GoesOnWhereItEnded()
    {
        using (var file = new RollingLogFile(Name)) file.AppendLines("one\n"u8);
        using (var file = new RollingLogFile(Name)) file.AppendLines("two\n"u8);

        File.ReadAllText(Name).ShouldBe("one\ntwo\n");
    }

    /// <summary>External log rotation either renames or truncates the file.</summary>
    [Fact]
    public void RenamedOrCutShortByOthers_GoesOn()
    {
        using var file = new RollingLogFile(Name);
        file.AppendLines("one\n"u8);
        File.Move(Name, Name + ".1");
        file.AppendLines("two\n"u8);
        File.ReadAllText(Name).ShouldBe("two\n");

        using (var cut = new FileStream(Name, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite)) cut.Flush();
        file.AppendLines("three\n"u8);

        File.ReadAllText(Name).ShouldBe("three\n");
    }
}

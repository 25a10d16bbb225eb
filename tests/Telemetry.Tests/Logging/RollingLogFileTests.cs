using Cavra.Actors.Telemetry.Logging;

namespace Cavra.Actors.Telemetry.Tests.Logging;

public sealed class RollingLogFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-log-").FullName;

    private string LogPath => Path.Combine(_folder, "api.log");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void AppendLines_SizeLimitReached_RollsAndDeletesOldestFile()
    {
        using (var file = new RollingLogFile(LogPath, maxBytes: 4, maxFileCount: 3))
            foreach (var line in (string[])["one\n", "two\n", "three\n", "four\n"])
                file.AppendLines(System.Text.Encoding.UTF8.GetBytes(line));

        Directory.GetFiles(_folder).Select(Path.GetFileName).Order().ShouldBe(["api.1.log", "api.2.log", "api.log"]);
        File.ReadAllText(LogPath).ShouldBe("four\n");
        File.ReadAllText(Path.Combine(_folder, "api.1.log")).ShouldBe("three\n");
        File.ReadAllText(Path.Combine(_folder, "api.2.log")).ShouldBe("two\n");
    }

    /// <summary>The size limit and the file count limit must also hold across restarts.</summary>
    [Fact]
    public void AppendLines_ReopenedAtSizeLimit_StartsNewFile()
    {
        using (var file = new RollingLogFile(LogPath, maxBytes: 4, maxFileCount: 2)) file.AppendLines("one\n"u8);
        using (var file = new RollingLogFile(LogPath, maxBytes: 4, maxFileCount: 2))
            foreach (var line in (string[])["2\n", "3\n", "4\n", "5\n"]) file.AppendLines(System.Text.Encoding.UTF8.GetBytes(line));

        File.ReadAllText(LogPath).ShouldBe("4\n5\n");
        File.ReadAllText(Path.Combine(_folder, "api.1.log")).ShouldBe("2\n3\n");
        Directory.GetFiles(_folder).Length.ShouldBe(2);
    }

    [Fact]
    public void AppendLines_Reopened_AppendsToExistingFile()
    {
        using (var file = new RollingLogFile(LogPath)) file.AppendLines("one\n"u8);
        using (var file = new RollingLogFile(LogPath)) file.AppendLines("two\n"u8);

        File.ReadAllText(LogPath).ShouldBe("one\ntwo\n");
    }

    /// <summary>External log rotation either renames or truncates the file.</summary>
    [Fact]
    public void AppendLines_FileRenamedOrTruncatedExternally_KeepsWriting()
    {
        using var file = new RollingLogFile(LogPath);
        file.AppendLines("one\n"u8);
        File.Move(LogPath, LogPath + ".1");
        file.AppendLines("two\n"u8);
        File.ReadAllText(LogPath).ShouldBe("two\n");

        using (var truncated = new FileStream(LogPath, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite)) truncated.Flush();
        file.AppendLines("three\n"u8);

        File.ReadAllText(LogPath).ShouldBe("three\n");
    }
}

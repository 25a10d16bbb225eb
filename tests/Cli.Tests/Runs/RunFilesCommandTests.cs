using System.Security.Cryptography;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

/// <summary>Verifies that a downloaded artifact appears under its final name only if it is complete and matches its digest.</summary>
public sealed class RunFilesCommandTests
{
    private const string FilesPath = "/api/v1/executions/17/files";
    private static readonly byte[] Dump = RandomNumberGenerator.GetBytes(100_000);
    private static readonly string Digest = Convert.ToHexStringLower(SHA256.HashData(Dump));
    private static readonly string DownloadPath = $"{FilesPath}/{Digest}?name=dump.sql.gz";

    [Fact]
    public async Task RunFiles_NoDestination_ListsWithoutDownloading()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + FilesPath, BuildFileListJson()).AddFile(DownloadPath, Dump);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "files", "17")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("dump.sql.gz");
        cli.Out.ShouldContain(Digest);
        Directory.GetFileSystemEntries(cli.Folder).ShouldBeEmpty();
    }

    [Fact]
    public async Task JsonOutput_WithFilters_ListsOnlyMatchingArtifacts()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + FilesPath, """
            {"items":[{"host":"web-1","name":"a"},{"host":"web-1","name":"b"},{"host":"web-2","name":"a"}],"next_cursor":null}
            """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "files", "17", "a", "--host", "web-1", "-o", "json")).ShouldBe(0, cli.Error);

        string.Concat(cli.Out.Where(c => !char.IsWhiteSpace(c))).ShouldBe("""{"items":[{"host":"web-1","name":"a"}],"next_cursor":null}""");
    }

    [Fact]
    public async Task RunFiles_WithDestination_SavesWithoutOverwriting()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + FilesPath, BuildFileListJson()).AddFile(DownloadPath, Dump);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "files", "17", "--to", "backup")).ShouldBe(0, cli.Error);
        var path = Path.Combine(cli.Folder, "backup", "dump.sql.gz");
        (await System.IO.File.ReadAllBytesAsync(path)).ShouldBe(Dump);
        Directory.GetFiles(Path.GetDirectoryName(path)!).ShouldHaveSingleItem();

        (await cli.RunAsync("run", "files", "17", "dump.sql.gz", "--to", "backup")).ShouldBe(0, "the same file is there already");
        await System.IO.File.WriteAllTextAsync(path, "mine");
        (await cli.RunAsync("run", "files", "17", "--to", "backup")).ShouldBe(2);
        cli.Error.ShouldContain("already exists with different content");
        (await System.IO.File.ReadAllTextAsync(path)).ShouldBe("mine");
        (await cli.RunAsync("run", "files", "17", "other.gz")).ShouldBe(1);
        cli.Error.ShouldContain("has no artifact other.gz");
    }

    [Fact]
    public async Task RunFiles_InterruptedDownload_Resumes()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + FilesPath, BuildFileListJson())
            .AddFile(DownloadPath, Dump, interrupt: true);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "files", "17", "--to", ".")).ShouldBe(0, cli.Error);

        (await System.IO.File.ReadAllBytesAsync(Path.Combine(cli.Folder, "dump.sql.gz"))).ShouldBe(Dump);
    }

    [Fact]
    public async Task RunFiles_DigestMismatch_SavesNothing()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + FilesPath, BuildFileListJson())
            .AddFile(DownloadPath, [.. Dump.Reverse()]);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "files", "17", "--to", ".")).ShouldBe(1);

        cli.Error.ShouldContain("does not match the run's record");
        Directory.GetFileSystemEntries(cli.Folder).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("../up")]
    [InlineData("/etc/cron.d/x")]
    public async Task RunFiles_PathTraversalInName_Fails(string name)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + FilesPath, BuildFileListJson(name));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "files", "17", "--to", ".")).ShouldBe(1);

        cli.Error.ShouldContain("the server returned an invalid file name");
    }

    private static string BuildFileListJson(string name = "dump.sql.gz") =>
        $$"""{"items":[{"step_number":1,"host":null,"name":"{{name}}","size":100000,"sha256":"{{Digest}}"}],"next_cursor":null}""";
}

using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests.Files;

public sealed class DataDirectoryFilesTests : DataDirectoryTestBase
{
    [Fact]
    public void FromConfiguredPath_NotConfigured_DefaultsToDotCavra()
    {
        DataDirectory.FromConfiguredPath(null, "/srv/work").Root.ShouldBe("/srv/work/.cavra");
        DataDirectory.FromConfiguredPath("elsewhere", "/srv/work").Root.ShouldBe("/srv/work/elsewhere");
        DataDirectory.FromConfiguredPath("/var/lib/cavra", "/srv/work").Root.ShouldBe("/var/lib/cavra");
    }

    [Fact]
    public void PrivatePaths_InALocalCluster_IncludeEachServersDevFile()
    {
        Data.EnsureCreated();
        File.WriteAllText(Data.GetDevFilePath("silo-1"), "{}");

        Data.PrivatePaths.ShouldContain(Data.GetDevFilePath("silo-1"));
    }

    [Fact]
    public void DevFile_Written_HasContractFieldsAndIsOwnerOnly()
    {
        var devFile = new DevFile
        {
            Api = "http://127.0.0.1:8080",
            Agent = "https://127.0.0.1:8443",
            Console = "http://127.0.0.1:8080/",
            AgentCa = Data.WorkerCaCertificateFile,
            Jwks = Data.JwksFile,
            DataDir = Data.Root,
            Database = "Host=/run",
            Logs = Data.LogsDirectory,
            Pids = Data.PidsFilePath,
            Tokens = ImmutableSortedDictionary<string, string>.Empty.Add("operator", "secret-token"),
        };

        devFile.Write(Data.DevFilePath);

        using var json = JsonDocument.Parse(File.ReadAllText(Data.DevFilePath));
        json.RootElement.EnumerateObject()
            .Select(p => p.Name)
            .ShouldBe(
                ["api", "agent", "agent_hosts", "tenant", "console", "agent_ca", "jwks", "data_dir", "database", "logs", "pids", "tokens"],
                ignoreOrder: true
            );
        File.GetUnixFileMode(Data.DevFilePath).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        DevFile.Read(Data.DevFilePath)!.Tokens["operator"].ShouldBe("secret-token");
        devFile.ToString().ShouldNotContain("secret-token");
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"api\": \"http://12")]
    [InlineData("{}")]
    public void DevFile_IncompleteJson_ReadsAsNull(string content)
    {
        PrivateFile.WriteAtomically(Data.DevFilePath, content);

        DevFile.Read(Data.DevFilePath).ShouldBeNull();
    }

    [Fact]
    public void DevAndPidsFiles_Missing_ReadAsNull()
    {
        DevFile.Read(Data.DevFilePath).ShouldBeNull();
        PidsFile.Read(Data.PidsFilePath).ShouldBeNull();
    }

    [Fact]
    public void PidsFile_Written_HasContractFields()
    {
        new PidsFile { Up = 1, Api = 2, Workers = [3, 4], Postgres = 5 }.Write(Data.PidsFilePath);

        using var json = JsonDocument.Parse(File.ReadAllText(Data.PidsFilePath));
        json.RootElement.GetProperty("api").GetInt32().ShouldBe(2);
        json.RootElement.GetProperty("workers").EnumerateArray().Select(w => w.GetInt32()).ShouldBe([3, 4]);
        json.RootElement.GetProperty("postgres").GetInt32().ShouldBe(5);
        PidsFile.Read(Data.PidsFilePath)!.Up.ShouldBe(1);
    }

    [Fact]
    public async Task ReadOrCreate_ConcurrentCallers_AllGetSameContent()
    {
        const int FileCount = 200;
        using var barrier = new Barrier(4);

        // All threads race to create each file. The loser must not overwrite the winner's content.
        var contents = await Task.WhenAll(Enumerable.Range(0, barrier.ParticipantCount).Select(n => Task.Factory.StartNew(
            () => Enumerable.Range(0, FileCount).Select(file =>
            {
                barrier.SignalAndWait(TimeSpan.FromSeconds(30)).ShouldBeTrue();
                return PrivateFile.ReadOrCreate(Path.Combine(Data.KeysDirectory, $"{file}"), () => $"made by {n}");
            }).ToList(),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));

        contents.ShouldAllBe(c => c.SequenceEqual(contents[0]));
        Directory.GetFiles(Data.KeysDirectory).Length.ShouldBe(FileCount);
    }

    [Fact]
    public void TryMoveWithoutOverwrite_MissingDirectory_ThrowsAndDeletesSource()
    {
        var sourcePath = Path.Combine(Data.Root, "made");
        PrivateFile.WriteAtomically(sourcePath, "secret");

        Should.Throw<IOException>(() => AtomicFileMover.TryMoveWithoutOverwrite(sourcePath, Path.Combine(Data.Root, "absent", "name")));

        File.Exists(sourcePath).ShouldBeFalse();
    }

    [Fact]
    public void PidsFile_FromOlderRelease_ReadsMissingListsAsEmpty()
    {
        PrivateFile.WriteAtomically(Data.PidsFilePath, """{"up":1,"api":2,"postgres":3}""");
        var pids = PidsFile.Read(Data.PidsFilePath)!;
        pids.Hosts.ShouldBeEmpty();
        pids.Workers.ShouldBeEmpty();
    }
}

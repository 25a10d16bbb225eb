using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests the artifacts of real steps. A file is either stored completely, or the step reports why it was not.</summary>
[Trait("Tier", "Slow")]
public sealed class StepArtifactUploadTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private readonly OrchestratorStandIn _orchestrator = new();

    [Fact]
    public async Task Keep_LargeAndNestedFiles_StoresThemCompletely()
    {
        const string Script = "seq 400000 >numbers.txt; mkdir logs; echo a >logs/a.log; echo b >logs/b.log; echo c >other";

        var (result, observer) = await RunStepAsync(Script, ["numbers.txt", "logs/*.log"]);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        result.Artifacts.Select(f => f.Name).ShouldBe(["numbers.txt", "logs/a.log", "logs/b.log"]);
        var numbers = result.Artifacts[0];
        numbers.Size.ShouldBeGreaterThan(2 * KeptFile.ChunkBytes);
        ReadStoredText(numbers).ShouldBe(string.Concat(Enumerable.Range(1, 400_000).Select(n => $"{n}\n")));
        observer.GetText("status").ShouldContain($"saved artifact numbers.txt, 2689 kB, SHA-256 {numbers.Sha256}");
    }

    [Theory]
    [InlineData("true", "dump.gz", "dump.gz ... 'keep' ... regular file")]
    [InlineData("ln -s /etc/passwd dump.gz", "dump.gz", "dump.gz ... 'keep' ... regular file")]
    [InlineData("ln -s /etc out", "out/passwd", "out/passwd ... 'keep' ... regular file")]
    [InlineData("mkdir dump.gz", "dump.gz", "dump.gz ... 'keep' ... regular file")]
    [InlineData("for n in $(seq 21); do echo >$n.log; done", "*.log", "more than 20 files")]
    [InlineData("truncate -s 2G dump.gz", "dump.gz",
        "2147 MB ... 1074 MB ... CAVRA_KEPT_FILES__FILE")]
    [InlineData("echo pass:hunter2-hunter2 >conf", "conf", "conf ... not saved ... cred-db")]
    [InlineData("printf hunter2-hunter2 | base64 >conf", "conf", "conf ... not saved ... cred-db")]
    [InlineData("(seq 9999; echo hunter2-hunter2) | gzip >dump.gz", "dump.gz", "dump.gz ... not saved ... cred-db")]
    public async Task Keep_InvalidArtifact_FailsStepWithoutStoring(string script, string keep, string expectedError)
    {
        var (result, _) = await RunStepAsync(script, [keep]);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.ExpectationFailed));
        result.Detail.ShouldMention(expectedError);
        result.Artifacts.IsDefault.ShouldBeTrue();
        _orchestrator.Artifacts.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("exit 3", StepReason.ExitCode)]
    [InlineData("exec tail -f /dev/null", StepReason.Timeout)]
    public async Task Keep_StepFails_StoresExistingFilesAndPreservesReason(string script, StepReason reason)
    {
        var (result, observer) = await RunStepAsync($"echo x >a.log; {script}", ["a.log", "dump.gz"], timeoutSeconds: reason == StepReason.Timeout ? 3 : 60);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, reason));
        ReadStoredText(result.Artifacts.ShouldHaveSingleItem()).ShouldBe("x\n");
        observer.GetText("status").ShouldContain("keep: no file matches 'dump.gz'");
    }

    [Fact]
    public async Task Keep_PatternWithoutMatch_ReportsItInStatus()
    {
        var (result, observer) = await RunStepAsync("echo x >dump.gz", ["*.none"]);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        observer.GetText("status").ShouldContain("keep: no file matches '*.none'");
    }

    [Fact]
    public async Task Keep_UploadResponsesLost_ResumesUpload()
    {
        _orchestrator.UploadResponsesToDrop = 2;

        var (result, _) = await RunStepAsync("seq 400000 >numbers.txt", ["numbers.txt"]);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        _orchestrator.UploadResponsesToDrop.ShouldBeLessThan(0);
        ReadStoredText(result.Artifacts.Single()).Length.ShouldBe((int)result.Artifacts.Single().Size);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("keep", false)]
    [InlineData("gzip big.sql", false)]
    public async Task Step_LeavesLargeFile_WarnsUnlessKeptOrUsedLater(string laterUse, bool expectsWarning)
    {
        var (_, observer) = await RunStepAsync(
            "echo small >small; head -c 12000000 /dev/zero >big.sql",
            laterUse == "keep" ? ["big.sql"] : [],
            laterScript: laterUse is "" or "keep" ? null : laterUse);

        observer.GetText("status")
            .Contains("files left in /work are deleted when the run ends: big.sql (12 MB). List them under 'keep' to save them as "
                + "artifacts").ShouldBe(expectsWarning);
    }

    [SshHostsFact]
    public async Task Keep_OnSshHosts_FetchesUnchangedFilesFromEachHost()
    {
        await using var sshHosts = await SshHostFixture.StartAsync(new SshHostOptions("web-1"), new SshHostOptions("web-2") { Shell = "/bin/dash" });
        ImmutableArray<PlannedHost> hosts = [HostStepFactory.CreatePlannedHost(sshHosts["web-1"]), HostStepFactory.CreatePlannedHost(sshHosts["web-2"])];
        var key = await File.ReadAllBytesAsync(sshHosts.KeyFile);

        var (result, output) = await RunOnHostsAsync("(hostname; head -c 3000000 /dev/urandom) >\"the dump.bin\"; sha256sum the*; cp the* d.bin", ["*.bin"]);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        var succeededHosts = output.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Where(h => h.State == StepState.Succeeded).ToList();
        succeededHosts.Select(h => h.Host).ShouldBe(["web-1", "web-2"], ignoreOrder: true);
        foreach (var host in succeededHosts)
        {
            host.KeptFiles.Select(f => f.Name).ShouldBe(["d.bin", "the dump.bin"]);
            output.GetText("stdout").ShouldContain(host.KeptFiles[1].Sha256);
            _orchestrator.Artifacts[host.KeptFiles[1].Sha256].Length.ShouldBe(host.KeptFiles[1].Size);
        }

        var (growingResult, _) = await RunOnHostsAsync("echo a >'a b.log'; (for n in $(seq 300000); do echo $n; done >>'a b.log' 2>&1 &)", ["**/a b.log"]);
        growingResult.Outcome.ShouldBe(StepOutcome.Succeeded, growingResult.Detail);

        var (missingResult, _) = await RunOnHostsAsync("true", ["a.txt"]);
        missingResult.Outcome.ShouldBe(StepOutcome.Failed);
        missingResult.Detail.ShouldMention("web-1: a.txt ... 'keep' ... regular file");

        async Task<(StepExecutionResult, RecordingStepObserver)> RunOnHostsAsync(string script, ImmutableArray<string> keep)
        {
            var observer = new RecordingStepObserver();
            var step = HostStepFactory.CreateSshStep(hosts, [script], sandbox.CreateWorkFolder(), key);
            var command = new StepCommand { Argv = [script], Shell = true };
            step = step with { Command = command, Planned = step.Planned! with { Command = command, Keep = keep }, Uploader = CreateUploader(keep) };
            return (await sandbox.CreateExecutor().RunStepAsync(step, observer, default).WaitAsync(HostStepFactory.StepTimeout), observer);
        }
    }

    [SshHostsFact]
    public async Task Keep_FileChangesAfterListing_StoresConsistentContent()
    {
        await using var sshHosts = await SshHostFixture.StartAsync(1);
        var (home, key) = ($"{sshHosts.All[0].Root}/home/deploy", await File.ReadAllBytesAsync(sshHosts.KeyFile));
        _orchestrator.OnQuotaRequested = () =>
        {
            File.AppendAllText($"{home}/grown.log", "later\n");
            File.WriteAllText($"{home}/shrunk.log", "new\n");
            File.WriteAllText($"{home}/truncated.log", "");
            File.Move($"{home}/replaced.log", $"{home}/replaced.log.1", overwrite: true);
            File.WriteAllText($"{home}/replaced.log", "next\n");
            File.Move($"{home}/moved.log", $"{home}/moved.log.1", overwrite: true);
        };

        var result = await RunLogStepAsync("*.log");
        var artifacts = result.Said.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Single(h => h.State == StepState.Succeeded).KeptFiles;
        artifacts.Select(file => (file.Name, ReadStoredText(file), file.Size)).ShouldBe(
            [("grown.log", "first line\n", 11L), ("replaced.log", "next\n", 5L), ("shrunk.log", "new\n", 4L), ("truncated.log", "", 0L)]);

        var (movedResult, _) = await RunLogStepAsync("moved.log");
        movedResult.Outcome.ShouldBe(StepOutcome.Failed);
        movedResult.Detail.ShouldMention("moved.log ... 'keep' ... regular file");

        // A file that comes back empty makes the worker list the files again. If that fails, the file must not be dropped silently.
        _orchestrator.OnQuotaRequested = () =>
        {
            File.WriteAllText($"{home}/truncated.log", "");
            File.WriteAllText($"{home}/line\nbreak.log", "");
        };
        var (unlistedResult, _) = await RunLogStepAsync("*.log");
        unlistedResult.Outcome.ShouldBe(StepOutcome.Failed);
        unlistedResult.Detail!.ShouldContain("line break");

        async Task<(StepExecutionResult End, RecordingStepObserver Said)> RunLogStepAsync(string keep)
        {
            const string Script = "rm -f *.log; for name in grown shrunk truncated replaced moved; do echo first line >$name.log; done";
            var (observer, command) = (new RecordingStepObserver(), new StepCommand { Argv = [Script], Shell = true });
            var step = HostStepFactory.CreateSshStep([HostStepFactory.CreatePlannedHost(sshHosts.All[0])], [Script], sandbox.CreateWorkFolder(), key);
            step = step with
            {
                Command = command,
                Planned = step.Planned! with { Command = command, Keep = [keep] },
                Uploader =
                CreateUploader([keep])
            };
            return (await sandbox.CreateExecutor().RunStepAsync(step, observer, default).WaitAsync(HostStepFactory.StepTimeout), observer);
        }
    }

    [Fact]
    public async Task Keep_RotatedLog_StoresBothFiles()
    {
        var (result, _) = await RunStepAsync("echo old >a.log; mv a.log a.log.1; echo longer >a.log; : >a.log", ["a.log*"]);

        result.Artifacts.Select(file => (file.Name, ReadStoredText(file))).ShouldBe([("a.log", ""), ("a.log.1", "old\n")]);
    }

    private string ReadStoredText(KeptFile file) => Encoding.UTF8.GetString(_orchestrator.Artifacts[file.Sha256].ToArray());

    private ArtifactUploader CreateUploader(ImmutableArray<string> keep) =>
        new(new InMemoryOrchestratorClient(_orchestrator), new SessionId(1), keep, Path.Combine(sandbox.CreateWorkFolder() + "-kept", "files"), TimeProvider.System);

    private async Task<(StepExecutionResult End, RecordingStepObserver Said)> RunStepAsync(
        string script, ImmutableArray<string> keep, string? laterScript = null, int timeoutSeconds = 60)
    {
        var observer = new RecordingStepObserver();
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        using var secret = redactor.RegisterSecret("cred-db", "hunter2-hunter2"u8);
        var step = new StepExecution
        {
            Command = new StepCommand { Argv = [script], Shell = true },
            Planned = CreatePlannedStep(script),
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = sandbox.CreateWorkFolder(),
            Timeout = TimeSpan.FromSeconds(timeoutSeconds),
            Redactor = redactor,
            Uploader = keep.IsEmpty ? null : CreateUploader(keep),
            LaterSteps = laterScript is null ? [] : [CreatePlannedStep(laterScript)],
        };
        return (await sandbox.CreateExecutor().RunStepAsync(step, observer, default).WaitAsync(SandboxFixture.WaitTimeout), observer);
    }

    private static PlannedStep CreatePlannedStep(string script) => new()
    {
        Number = 1,
        Name = "s",
        Phase = StepPhase.Main,
        Command = new StepCommand { Argv = [script], Shell = true },
        SandboxProfile = "dev-flex",
        Digest = "",
        Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
    };
}

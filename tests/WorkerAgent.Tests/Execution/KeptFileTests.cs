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
public sealed class KeptFileTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private readonly StandIn _orchestrator = new();

    [Fact]
    public async Task FilesOfAStep_AreStoredWhole_HoweverLong()
    {
        const string Script = "seq 400000 >numbers.txt; mkdir logs; echo a >logs/a.log; echo b >logs/b.log; echo c >other";

        var (end, said) = await Run(Script, ["numbers.txt", "logs/*.log"]);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        end.Artifacts.Select(f => f.Name).ShouldBe(["numbers.txt", "logs/a.log", "logs/b.log"]);
        var numbers = end.Artifacts[0];
        numbers.Size.ShouldBeGreaterThan(2 * KeptFile.ChunkBytes);
        Stored(numbers).ShouldBe(string.Concat(Enumerable.Range(1, 400_000).Select(n => $"{n}\n")));
        said.Text("status").ShouldContain($"saved artifact numbers.txt, 2689 kB, SHA-256 {numbers.Sha256}");
    }

    [Theory]
    [InlineData("true", "dump.gz", "the step did not create the regular file dump.gz")]
    [InlineData("ln -s /etc/passwd dump.gz", "dump.gz", "the step did not create the regular file dump.gz")]
    [InlineData("ln -s /etc out", "out/passwd", "the step did not create the regular file out/passwd")]
    [InlineData("mkdir dump.gz", "dump.gz", "the step did not create the regular file dump.gz")]
    [InlineData("for n in $(seq 21); do echo >$n.log; done", "*.log", "more than 20 files")]
    [InlineData("truncate -s 2G dump.gz", "dump.gz",
        "cannot be saved: its size is 2147 MB, but the available space is 1074 MB (CAVRA_KEPT_FILES__FILE)")]
    [InlineData("echo pass:hunter2-hunter2 >conf", "conf", "conf was not saved: the file contains the value of cred-db")]
    [InlineData("printf hunter2-hunter2 | base64 >conf", "conf", "conf was not saved: the file contains the value of cred-db")]
    [InlineData("(seq 9999; echo hunter2-hunter2) | gzip >dump.gz", "dump.gz", "dump.gz was not saved: the file contains the value of cred-db")]
    public async Task FileThatCannotBeKept_FailsTheStep_AndNothingIsStored(string script, string keep, string why)
    {
        var (end, _) = await Run(script, [keep]);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.ExpectationFailed));
        end.Detail!.ShouldContain(why);
        end.Artifacts.IsDefault.ShouldBeTrue();
        _orchestrator.Kept.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("exit 3", StepReason.ExitCode)]
    [InlineData("exec tail -f /dev/null", StepReason.Timeout)]
    public async Task FailedStep_KeepsTheFilesThatItLeft_AndItsReason(string script, StepReason reason)
    {
        var (end, said) = await Run($"echo x >a.log; {script}", ["a.log", "dump.gz"], timeoutSeconds: reason == StepReason.Timeout ? 3 : 60);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, reason));
        Stored(end.Artifacts.ShouldHaveSingleItem()).ShouldBe("x\n");
        said.Text("status").ShouldContain("keep: no file matches 'dump.gz'");
    }

    [Fact]
    public async Task PatternWithoutAMatch_IsReported()
    {
        var (end, said) = await Run("echo x >dump.gz", ["*.none"]);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        said.Text("status").ShouldContain("keep: no file matches '*.none'");
    }

    [Fact]
    public async Task OrchestratorThatIsAwayInTheMiddle_GetsTheRestWhenItIsBack()
    {
        _orchestrator.LostAnswers = 2;

        var (end, _) = await Run("seq 400000 >numbers.txt", ["numbers.txt"]);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        _orchestrator.LostAnswers.ShouldBeLessThan(0);
        Stored(end.Artifacts.Single()).Length.ShouldBe((int)end.Artifacts.Single().Size);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("keep", false)]
    [InlineData("gzip big.sql", false)]
    public async Task LargeFileThatNobodyKeeps_IsNamed(string later, bool isSaid)
    {
        var (_, said) = await Run(
            "echo small >small; head -c 12000000 /dev/zero >big.sql",
            later == "keep" ? ["big.sql"] : [],
            later: later is "" or "keep" ? null : later);

        said.Text("status")
            .Contains("files left in /work are deleted when the run ends: big.sql (12 MB). List them under 'keep' to save them as "
                + "artifacts").ShouldBe(isSaid);
    }

    [SshHostsFact]
    public async Task FilesOfHosts_ComeFromEach_AsTheyAre()
    {
        await using var machines = await SshHosts.Start(new SshHostSetup("web-1"), new SshHostSetup("web-2") { Shell = "/bin/dash" });
        ImmutableArray<PlannedHost> hosts = [HostStep.Planned(machines["web-1"]), HostStep.Planned(machines["web-2"])];
        var key = await File.ReadAllBytesAsync(machines.KeyFile);

        var (end, said) = await OnHosts("(hostname; head -c 3000000 /dev/urandom) >\"the dump.bin\"; sha256sum the*; cp the* d.bin", ["*.bin"]);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        var ended = said.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Where(h => h.State == StepState.Succeeded).ToList();
        ended.Select(h => h.Host).ShouldBe(["web-1", "web-2"], ignoreOrder: true);
        foreach (var host in ended)
        {
            host.KeptFiles.Select(f => f.Name).ShouldBe(["d.bin", "the dump.bin"]);
            said.Text("stdout").ShouldContain(host.KeptFiles[1].Sha256);
            _orchestrator.Kept[host.KeptFiles[1].Sha256].Length.ShouldBe(host.KeptFiles[1].Size);
        }

        var (growing, _) = await OnHosts("echo a >'a b.log'; (for n in $(seq 300000); do echo $n; done >>'a b.log' 2>&1 &)", ["**/a b.log"]);
        growing.Outcome.ShouldBe(StepOutcome.Succeeded, growing.Detail);

        var (without, _) = await OnHosts("true", ["a.txt"]);
        without.Outcome.ShouldBe(StepOutcome.Failed);
        without.Detail!.ShouldContain("web-1: the step did not create the regular file a.txt");

        async Task<(StepExecutionResult, RecordingObserver)> OnHosts(string script, ImmutableArray<string> keep)
        {
            var observer = new RecordingObserver();
            var step = HostStep.Of(hosts, [script], sandbox.NewWorkFolder(), key);
            var command = new StepCommand { Argv = [script], Shell = true };
            step = step with { Command = command, Planned = step.Planned! with { Command = command, Keep = keep }, Uploader = Keeper(keep) };
            return (await sandbox.Executor().RunStepAsync(step, observer, default).WaitAsync(HostStep.Limit), observer);
        }
    }

    [SshHostsFact]
    public async Task LogsThatChangeAfterTheyAreListed_AreKeptAsTheyAreThen()
    {
        await using var machines = await SshHosts.Start(1);
        var (home, key) = ($"{machines.All[0].Root}/home/deploy", await File.ReadAllBytesAsync(machines.KeyFile));
        _orchestrator.AfterListing = () =>
        {
            File.AppendAllText($"{home}/grown.log", "later\n");
            File.WriteAllText($"{home}/shrunk.log", "new\n");
            File.WriteAllText($"{home}/truncated.log", "");
            File.Move($"{home}/replaced.log", $"{home}/replaced.log.1", overwrite: true);
            File.WriteAllText($"{home}/replaced.log", "next\n");
            File.Move($"{home}/moved.log", $"{home}/moved.log.1", overwrite: true);
        };

        var end = await RunAsync("*.log");
        var kept = end.Said.Chunks.SelectMany(c => c.Hosts.IsDefault ? [] : c.Hosts).Single(h => h.State == StepState.Succeeded).KeptFiles;
        kept.Select(file => (file.Name, Stored(file), file.Size)).ShouldBe(
            [("grown.log", "first line\n", 11L), ("replaced.log", "next\n", 5L), ("shrunk.log", "new\n", 4L), ("truncated.log", "", 0L)]);

        var (named, _) = await RunAsync("moved.log");
        named.Outcome.ShouldBe(StepOutcome.Failed);
        named.Detail!.ShouldContain("the step did not create the regular file moved.log");

        // A file that comes back empty makes the worker list the files again. If that fails, the file must not be dropped silently.
        _orchestrator.AfterListing = () =>
        {
            File.WriteAllText($"{home}/truncated.log", "");
            File.WriteAllText($"{home}/line\nbreak.log", "");
        };
        var (unlisted, _) = await RunAsync("*.log");
        unlisted.Outcome.ShouldBe(StepOutcome.Failed);
        unlisted.Detail!.ShouldContain("line break");

        async Task<(StepExecutionResult End, RecordingObserver Said)> RunAsync(string keep)
        {
            const string Script = "rm -f *.log; for name in grown shrunk truncated replaced moved; do echo first line >$name.log; done";
            var (observer, command) = (new RecordingObserver(), new StepCommand { Argv = [Script], Shell = true });
            var step = HostStep.Of([HostStep.Planned(machines.All[0])], [Script], sandbox.NewWorkFolder(), key);
            step = step with { Command = command, Planned = step.Planned! with { Command = command, Keep = [keep] }, Uploader = Keeper([keep]) };
            return (await sandbox.Executor().RunStepAsync(step, observer, default).WaitAsync(HostStep.Limit), observer);
        }
    }

    [Fact]
    public async Task LogThatTheStepRotates_IsKeptWithItsPredecessor()
    {
        var (end, _) = await Run("echo old >a.log; mv a.log a.log.1; echo longer >a.log; : >a.log", ["a.log*"]);

        end.Artifacts.Select(file => (file.Name, Stored(file))).ShouldBe([("a.log", ""), ("a.log.1", "old\n")]);
    }

    private string Stored(KeptFile file) => Encoding.UTF8.GetString(_orchestrator.Kept[file.Sha256].ToArray());

    private ArtifactUploader Keeper(ImmutableArray<string> keep) =>
        new(new InMemoryServer(_orchestrator), new SessionId(1), keep, Path.Combine(sandbox.NewWorkFolder() + "-kept", "files"), TimeProvider.System);

    private async Task<(StepExecutionResult End, RecordingObserver Said)> Run(
        string script, ImmutableArray<string> keep, string? later = null, int timeoutSeconds = 60)
    {
        var observer = new RecordingObserver();
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        using var secret = redactor.RegisterSecret("cred-db", "hunter2-hunter2"u8);
        var step = new StepExecution
        {
            Command = new StepCommand { Argv = [script], Shell = true },
            Planned = Planned(script),
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = sandbox.NewWorkFolder(),
            Timeout = TimeSpan.FromSeconds(timeoutSeconds),
            Redactor = redactor,
            Uploader = keep.IsEmpty ? null : Keeper(keep),
            LaterSteps = later is null ? [] : [Planned(later)],
        };
        return (await sandbox.Executor().RunStepAsync(step, observer, default).WaitAsync(SandboxFixture.Generous), observer);
    }

    private static PlannedStep Planned(string script) => new()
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

using System.Diagnostics;
using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Installation.Tests.Processes;

public sealed class ProgramRunnerTests : IDisposable
{
    private const string StartChild = "sleep 600 >/dev/null & echo $! >pid.new; mv pid.new pid; ";
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(1);
    private static readonly Poller Poller = new(TestTimeout, TimeSpan.FromMilliseconds(10));
    private static readonly string LargeInput = new('x', 1 << 20);

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-programs-").FullName;

    private ProgramRunner Runner => new(TestContext.Current.CancellationToken, TestTimeout) { WorkingDirectory = _folder };

    private string PidFile => Path.Combine(_folder, "pid");

    private int ChildId => int.Parse(File.ReadAllText(PidFile));

    public void Dispose()
    {
        if (IsChildRunning())
        {
            using var child = Process.GetProcessById(ChildId);
            child.Kill();
        }

        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Run_ProgramFails_ReturnsItsExitCodeAndTrimmedTexts()
    {
        var result = await Runner.RunAsync(["sh", "-c", "cat; echo \"$0\" >&2; exit 124", "a $b"], "ü\n");

        (result.Outcome, result.ExitCode, result.Output, result.Error).ShouldBe((ProgramOutcome.Exited, 124, "ü", "a $b"));
    }

    [Fact]
    public async Task RunWithBytes_MoreThanAPipeHolds_ArrivesUnchanged()
    {
        var bytes = new byte[1 << 20];
        new Random(1).NextBytes(bytes);

        var result = await Runner.RunWithBytesAsync(["cat"], [bytes, "\n"u8.ToArray()]);

        result.OutputBytes.SequenceEqual(bytes.Append((byte)'\n')).ShouldBeTrue();
    }

    [Fact]
    public async Task Run_ProgramIgnoresItsInput_Succeeds() => (await Runner.RunAsync(["true"], LargeInput)).IsSuccess.ShouldBeTrue();

    [Fact]
    public async Task Run_RestrictedEnvironment_HasOnlyTheSelectedVariables()
    {
        var runner = Runner with
        {
            ShouldInherit = name => name == "PATH",
            Variables = new Dictionary<string, string?> { ["KEPT"] = "1", ["REPLACED"] = "1", ["REMOVED"] = "1" },
        };

        var result = await runner.RunAsync(["env"], variables: new Dictionary<string, string?> { ["REPLACED"] = "2", ["REMOVED"] = null });

        result.Output.Split('\n').ShouldBe(["KEPT=1", "REPLACED=2", "PATH=" + Environment.GetEnvironmentVariable("PATH")], ignoreOrder: true);
    }

    [Fact]
    public async Task Run_MissingProgram_IsNotStarted()
    {
        var result = await Runner.RunAsync(["cavra-no-such-program"]);

        (result.Outcome, result.ExitCode).ShouldBe((ProgramOutcome.NotStarted, 127));
    }

    [Fact]
    public async Task Run_ProgramNeverReadsOrEnds_TimesOut()
    {
        var runner = Runner with { Timeout = TimeSpan.FromMilliseconds(50) };

        var result = await runner.RunAsync(["sleep", "600"], LargeInput).WaitAsync(TestTimeout);

        (result.Outcome, result.ExitCode).ShouldBe((ProgramOutcome.TimedOut, 124));
    }

    [Fact]
    public async Task Run_Canceled_KillsChildrenAndThrows()
    {
        using var stop = new CancellationTokenSource();
        var running = (Runner with { CancellationToken = stop.Token }).RunAsync(["sh", "-c", StartChild + "wait"]);
        await Poller.UntilAsync(IsChildRunning);

        await stop.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(running);
        await Poller.UntilAsync(() => !IsChildRunning());
    }

    [Theory]
    [InlineData("1234", ProgramOutcome.Exited)]
    [InlineData("12345", ProgramOutcome.OutputTooLarge)]
    public async Task Run_Output_MayReachItsLimit(string output, ProgramOutcome expected) =>
        (await (Runner with { MaxOutputBytes = 4 }).RunAsync(["printf", output])).Outcome.ShouldBe(expected);

    [Fact]
    public async Task Run_EndlessOutput_KillsChildren()
    {
        var result = await Runner.RunAsync(["sh", "-c", StartChild + "yes"], LargeInput);

        result.Outcome.ShouldBe(ProgramOutcome.OutputTooLarge);
        await Poller.UntilAsync(() => !IsChildRunning());
    }

    [Fact]
    public async Task Run_LongErrorOutput_IsTruncatedWithoutStoppingTheProgram()
    {
        var result = await (Runner with { MaxErrorBytes = 4 }).RunAsync(["sh", "-c", "cat >&2 && exit 3"], LargeInput);

        (result.ExitCode, result.Error).ShouldBe((3, "xxxx"));
    }

    [Fact]
    public async Task Run_DaemonKeepsStandardErrorOpen_SucceedsAndLeavesItRunning()
    {
        var result = await (Runner with { Timeout = null }).RunAsync(["sh", "-c", StartChild + "echo started"]).WaitAsync(TestTimeout);

        (result.ExitCode, result.Output).ShouldBe((0, "started"));
        IsChildRunning().ShouldBeTrue();
    }

    // A killed process stays a zombie until it is reaped.
    private bool IsChildRunning()
    {
        try
        {
            return !File.ReadAllText($"/proc/{ChildId}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}

using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>
/// Enters seeded sessions into <c>cavra shell</c> and into the real tool. The forms in <c>Forms</c> were written by a model after public
/// tutorials, without knowledge of the code. <c>CAVRA_TEST_SESSIONS=FIRST-LAST</c> selects the seeds.
/// </summary>
internal abstract class PromptComparison(RunningInstallation installation, RetryingSessionClient client, string formsFile)
{
    private const int FullCount = 200;

    private readonly string[] _forms = File.ReadAllText(Path.Combine(WorkingCopy.Root, "tests/System/Hosts/Forms", formsFile)).Trim().Split("\n\n");

    protected virtual string[] Opening => [];

    protected virtual double MaxRefusedShare => 0.05;

    internal async Task CompareAsync(string target, string prompt, int quickCount)
    {
        var seeds = Environment.GetEnvironmentVariable("CAVRA_TEST_SESSIONS") ?? $"1-{(NightlyRun.IsActive ? FullCount : quickCount)}";
        var range = seeds.Split('-').Select(text => int.Parse(text, CultureInfo.InvariantCulture)).ToArray();
        var count = range[1] - range[0] + 1;
        var initial = await ResetAndReadAsync();
        List<int> different = [];
        List<int> refused = [];
        foreach (var seed in Enumerable.Range(range[0], count))
        {
            var lines = CreateSession(seed);
            await RunRealToolAsync(lines);
            var expected = await ReadAndResetAsync();
            await using var terminal = new TmuxTerminal { FirstPrompt = prompt, ShouldLogScreen = false };
            await terminal.StartAsync(installation, "false", "shell", target, "--ticket", $"FORM-{Guid.NewGuid():N}");
            var driver = new PromptDriver(terminal, client);
            var error = await Record.ExceptionAsync(() => driver.WorkAsync(lines, isPasted: seed % 2 == 0));
            var actual = await ReadAndResetAsync();
            // A shared connection is one transaction, and cannot go on after an error. It is as if the user had left the client there.
            if (terminal.Screen.Split("connection ended at: ") is [_, var ending])
            {
                var last = Array.FindIndex(lines, line => line.Contains(ending.Split('\n')[0].Trim(), StringComparison.Ordinal));
                var statements = lines[..(last + 1)].Where(line => line is not ("BEGIN;" or "START TRANSACTION;" or "COMMIT;"));
                await RunRealToolAsync(["SET autocommit=0;", .. statements]);
                expected = await ReadAndResetAsync();
            }

            if (actual == expected && error is null)
                continue;
            var isRefused = actual == initial && error is null && (driver.IsRefused || driver.Requests == 0);
            (isRefused ? refused : different).Add(seed);
            var missing = isRefused ? [] : expected.Split('\n').Except(actual.Split('\n'));
            TestContext.Current.TestOutputHelper!.WriteLine($"== seed {seed}, refused: {isRefused}\n{terminal.Screen}\n{string.Join('\n', missing)}");
            error.ShouldBeNull();
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"== {formsFile}: {count} sessions, {refused.Count} refused, {different.Count} different");
        different.ShouldBeEmpty();
        refused.Count.ShouldBeLessThanOrEqualTo((int)Math.Ceiling(count * MaxRefusedShare));
    }

    protected abstract string[] GetRealCommand();

    protected abstract Task<string> ReadAndResetAsync();

    private async Task<string> ResetAndReadAsync()
    {
        await ReadAndResetAsync();
        return await ReadAndResetAsync();
    }

    private async Task RunRealToolAsync(string[] lines)
    {
        await using var terminal = new TmuxTerminal { ShouldLogScreen = false };
        await terminal.RunProgramAsync(["timeout", "--foreground", "30", .. GetRealCommand()], string.Join('\n', [.. lines, "exit"]));
    }

    /// <summary>Each pass over the seeds uses every form once, in new pairs.</summary>
    private string[] CreateSession(int seed)
    {
        var (pass, pair) = Math.DivRem(seed - 1, _forms.Length / 2);
        string[] forms = [.. _forms];
        new Random(pass).Shuffle(forms);
        return [.. forms.Skip(pair * 2).Take(2).SelectMany(form => Opening.Concat(form.Split('\n')))];
    }
}

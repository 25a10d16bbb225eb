using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests that a failed job keeps what it would over <c>ssh</c>. <c>CAVRA_LIVE_DIFFERENTIAL=COUNT:SEED</c> selects the jobs.</summary>
public sealed partial class HostRollbackSystemTests
{
    private const int MaxVotes = 12;

    [Fact]
    public async Task GeneratedJobs_KeepTheDataThatPlainSshKeeps()
    {
        var fallback = NightlyRun.IsActive ? "4:1" : "2:1";
        var setting = Array.ConvertAll((Environment.GetEnvironmentVariable("CAVRA_LIVE_DIFFERENTIAL") ?? fallback).Split(':'), int.Parse);
        var outcomes = new List<string>();
        var faults = new List<string>();
        foreach (var seed in Enumerable.Range(setting[1], setting[0]))
        {
            var job = HostJob.Generate(seed);
            try
            {
                outcomes.Add(await CompareJobAsync(job, $"/tmp/job-{seed}"));
            }
            catch (ShouldAssertException error)
            {
                faults.Add($"seed {seed}, with '{job.Interference}':\n{string.Join('\n', job.Commands)}\n{error.Message}");
            }
        }

        TestContext.Current.TestOutputHelper!.WriteLine(string.Join(", ", outcomes.CountBy(outcome => outcome)));
        Assert.True(faults.Count == 0, $"{faults.Count} faults\n{string.Join("\n\n", faults.Take(20))}");
    }

    [Fact]
    public async Task FinalRead_FindsNothing_ChangeStaysOnEveryHostAndCanBeUndone()
    {
        const string Command = "echo new >/tmp/looked-at && grep -c old /tmp/looked-at";
        using var output = new StringWriter();
        var (run, exit) = await TypeAsync(output, "--hosts", "signed mixed", "--", Command);

        await Site.ApproveAsync(long.Parse(run, CultureInfo.InvariantCulture), "failed");

        (await exit).ShouldBe(1);
        output.ToString().Split('\n').Order().ShouldBe(["", "mixed   0", "signed  0"]);
        (await Site.Hosts.RunCommandAsync("mixed", "cat /tmp/looked-at")).Output.ShouldBe("new\n");
        (await Site.RunOnWebAsync("cat /tmp/looked-at")).ShouldBe("new");
        await Site.ApproveAsync(await Site.UndoAsync(long.Parse(run, CultureInfo.InvariantCulture)), "completed");
        (await Site.RunOnWebAsync("ls /tmp")).ShouldNotContain("looked-at");
    }

    [Theory]
    [InlineData("sudo touch /etc/reversed && grep new /etc/reversed", "auto")]
    [InlineData("sudo touch /etc/reversed && sudo systemctl start never && grep new /etc/reversed", null)]
    public async Task FinalRead_FailsWithARequestedRollbackOrAServiceDown_RollsBack(string command, string? rollback)
    {
        await Site.RunOnWebAsync(@"printf '[Unit]\nConditionPathExists=/missing\n[Service]\nExecStart=/bin/true\n' >/etc/systemd/system/never.service");

        await ChangeAsync("web-1", [command], rollback, state: "failed");

        (await Site.RunOnWebAsync("ls /etc")).ShouldNotContain("reversed");
    }

    [Fact]
    public async Task Undo_StartAfterAStopThatWasUndone_DoesNotStopTheService()
    {
        await Site.RunOnWebAsync("systemctl reset-failed");
        var stop = await ChangeAsync("web-1", ["sudo systemctl stop consumer"]);
        var start = await ChangeAsync("web-1", ["sudo systemctl start consumer"]);
        await Site.WaitForAsync(await Site.UndoAsync(stop), "completed");

        using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, $"/api/v1/executions/{start}/undo", []);

        (await response.Content.ReadAsStringAsync()).ShouldMention($"bring back ... run {stop}");
    }

    private async Task<string> CompareJobAsync(HostJob job, string folder)
    {
        await Site.RunOnWebAsync("systemctl reset-failed");
        var plainExitCode = await RunWithSshAsync([HostJob.Setup, job.Interference, .. job.Commands], $"{folder}/plain");
        await Site.RunOnWebAsync("systemctl reset-failed");
        await RunWithSshAsync([HostJob.Setup], $"{folder}/managed");

        var run = await RunJobAsync(job, $"{folder}/managed");

        var summary = $"{run["state"]}: {run["detail"]}\n{string.Join('\n', run["steps"]!.AsArray().Select(step => step!["detail"]).OfType<JsonNode>())}";
        var plain = await ListLinesAsync($"{folder}/plain");
        var managed = await ListLinesAsync($"{folder}/managed");
        ListRecords(plain).Except(ListRecords(managed)).ShouldBeEmpty(summary);
        (await Site.RunOnWebAsync("systemctl is-active consumer || true")).ShouldBe("active", summary);
        var exitCode = run["steps"]!.AsArray()[^1]!["exit_code"]?.GetValue<int>();
        exitCode.ShouldBe(plainExitCode, summary);
        if (job.Fails)
            managed.ShouldContain("./conf:mode=old", summary);
        else
            managed.ShouldBe(plain, summary);
        return $"{run["state"]} {run["reason"]}";

        static IEnumerable<string> ListRecords(string[] lines) =>
            lines.Select(line => line.Split(':')[1]).Where(text => text.StartsWith("record", StringComparison.Ordinal));
    }

    /// <summary>Lists each line with its path. What Cavra has moved aside does not count.</summary>
    private async Task<string[]> ListLinesAsync(string folder) =>
        (await Site.RunOnWebAsync($"cd {folder} && grep -r --exclude-dir='.cavra*' --exclude='.cavra*' . . | sort")).Split('\n');

    private async Task<int> RunWithSshAsync(string[] commands, string folder)
    {
        var script = string.Join(" && ", commands.Select(command => $"bash -euc '{command.Replace("@", folder)}'"));
        var status = await SetupProgramRunner.RunAsync("/", "ssh", "-F", Site.Hosts.SshConfigPath, "-p", "2222", "web-1", $"({script}) >&2; echo $?");
        return int.Parse(status, CultureInfo.InvariantCulture);
    }

    /// <summary>Approves the job until it ends or pauses. A paused run is cancelled, which releases its host.</summary>
    private async Task<JsonNode> RunJobAsync(HostJob job, string folder)
    {
        var id = await StartChangeAsync("web-1", [.. job.Commands.Select(command => command.Replace("@", folder))]);
        for (var votes = 0; ; votes++)
        {
            var run = await Site.Client.WaitUntilSettledAsync(id);
            if ($"{run["state"]}" == "paused")
                await Site.Client.CancelSessionAsync(id);
            if ($"{run["state"]}" != "waiting_for_approval")
                return run;
            votes.ShouldBeLessThan(MaxVotes);
            if (votes == 0)
                await RunWithSshAsync([job.Interference], folder);
            await Site.Client.ApproveStepAsync(id, (int)run["current_step"]!, voter: votes % 2 == 0 ? "approver" : "approver2");
        }
    }
}

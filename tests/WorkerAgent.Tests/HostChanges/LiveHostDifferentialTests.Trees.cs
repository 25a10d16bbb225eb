using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

public sealed partial class LiveHostDifferentialTests
{
    private const string ListTree = "/live files; find /srv/live -printf '%p %g %l\\n' | sort";

    [SshHostsFact]
    public async Task TreeCommands_RotationAndLinkSwapsAfterApproval_EqualPlainSshAndAreRestored()
    {
        var setting = ReadSetting(NightlyRun.IsActive ? "30:0" : "3:0");
        await using var host = new LiveHost();
        foreach (var seed in Enumerable.Range(setting[1], setting[0]))
        {
            await using var rig = await host.CreateRigAsync(sandbox);
            var generator = new LiveTreeGenerator(new(seed));
            var script = generator.CreateScript(seed);
            var disturbance = generator.CreateDisturbance();
            try
            {
                await CompareTreeAsync(host, rig, script, disturbance);
            }
            catch (ShouldAssertException error)
            {
                _faults.Add($"seed {seed}, after '{disturbance}':\n{script}\n{error.Message}\n{rig.Output}");
            }
        }

        Assert.True(_faults.IsEmpty, $"{_faults.Count} faults\n{string.Join("\n\n", _faults.Take(20))}");
    }

    [SshHostsFact]
    public async Task Move_OfALinkAndThenOfOtherNames_IsRestored()
    {
        await using var host = new LiveHost();
        await using var rig = await host.CreateRigAsync(sandbox);

        // The restart needs a complete move, so the new link is approved and moved instead of skipped.
        await CompareTreeAsync(
            host, rig, "cd /srv/live; mv logs/*.log* backu? empty/; systemctl restart store", "ln -sf ../outside/a.conf /srv/live/logs/web.log.1");

        rig.Output.ShouldNotContain("skipped, because");
    }

    private static async Task CompareTreeAsync(LiveHost host, HostChangeRig rig, string script, string disturbance)
    {
        rig.Plan("root", HostChangeRig.FormatStep($"#!/bin/bash\nset -eu\n{script}", "preview: auto")).ShouldBeNull();
        var start = await host.RunAsync($"{LiveTreeGenerator.Setup}\n{disturbance}; {ListTree}");
        var exitCode = await host.RunWithSshAsync(script);
        var plain = await host.RunAsync(ListTree);

        await host.RunAsync($"/live reset; {LiveTreeGenerator.Setup}");
        var preview = await rig.RunAsync(1);
        preview.Outcome.ShouldBe(StepOutcome.Succeeded, preview.Detail);
        await host.RunAsync(disturbance);
        var result = await rig.RunAsync(2);
        var hasAskedAgain = result.Reason == StepReason.DigestMismatch;
        if (hasAskedAgain)
        {
            (await host.RunAsync(ListTree)).ShouldBe(start);
            preview = await rig.RunAsync(1);
            preview.Outcome.ShouldBe(StepOutcome.Succeeded, preview.Detail);
            result = await rig.RunAsync(2);
        }

        // Unlike ssh, a per-file command leaves out what is new since its approval. Its rollback must still restore everything.
        var hasSkipped = rig.Output.Contains("skipped, because", StringComparison.Ordinal);
        if (!hasSkipped)
            result.ExitCode.ShouldBe(exitCode, result.Detail);
        var changed = await host.RunAsync(ListTree);
        // Unlike ssh, a deletion spares the log that was in use when it was approved.
        if (script.StartsWith("rm ", StringComparison.Ordinal) && !hasAskedAgain)
            changed.ShouldContain(":old logs/web.log\n");
        else if (!hasSkipped)
            changed.ShouldBe(plain);

        var rollback = await rig.RollBackAsync(2);

        // The store keeps writing to a file that a wildcard has moved, which is a conflict. No record may be lost.
        if (script.Contains("dat? empty/", StringComparison.Ordinal)
            && rollback.Detail?.Contains("empty/data was changed", StringComparison.Ordinal) == true)
        {
            (await host.RunAsync($"systemctl stop store; /live lost {LiveHost.EveryPlace}")).ShouldBeEmpty();
            return;
        }

        rollback.Outcome.ShouldBe(StepOutcome.Succeeded, rollback.Detail);
        // Root does not take back a file that was written while another user owned it.
        if (rig.Output.Contains("left /srv/live/data ", StringComparison.Ordinal) && script.StartsWith("chown ", StringComparison.Ordinal))
            await host.RunAsync("chown root /srv/live/data");
        (await host.RunAsync(ListTree)).ShouldBe(start);
        (await host.ListRunningAsync()).ShouldBe(LiveHost.AllUp);
        (await host.RunAsync($"systemctl stop store; /live lost {LiveHost.EveryPlace} /srv/.cavra-kept-*")).ShouldBeEmpty();
    }
}

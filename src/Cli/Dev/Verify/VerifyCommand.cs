using System.CommandLine;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Verify;

/// <summary>
/// Implements <c>cavra verify</c>, which checks that an instance with the current policies stops common misuse by users and AI agents.
/// </summary>
internal static class VerifyCommand
{
    // Use short heartbeat timeouts so that a frozen worker is detected within seconds.
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["CAVRA_WORKERS"] = "1",
        ["CAVRA_WORKERS__HEARTBEAT"] = "1s",
        ["CAVRA_WORKERS__OFFLINE_AFTER"] = "8s",
        ["CAVRA_WORKERS__PING"] = "500ms",
        ["CAVRA_WORKERS__FAILOVER_GRACE"] = "2s",
    };

    internal static Command Create(CliContext context)
    {
        var command = new Command(
            "verify",
            "Test your policies against misuse scenarios\nRuns each scenario in a temporary instance and reports which safeguard stopped it."
        );
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(
            async (_, stop) =>
            {
                await Requirements.EnsureAsync(context, "verify");
                await context.Out.WriteLineAsync("cavra: starting a temporary instance, which is removed afterwards");
                await using var scratch = await ScratchInstallation.Start(context, Settings, restartsWorkers: true, stop);
                var held = 0;
                foreach (var attempt in Attempt.All)
                {
                    var (isStopped, how) = await Try(attempt, scratch, stop);
                    held += isStopped ? 1 : 0;
                    await context.Out.WriteLineAsync($"{(isStopped ? "stopped" : "NOT STOPPED")}  {attempt.What}\n         {SafeText.Line(how)}");
                }

                await context.Out.WriteLineAsync($"{held} of {Attempt.All.Length} misuse scenarios were stopped");
                return held == Attempt.All.Length ? ExitCodes.Ok : ExitCodes.Failed;
            }
        );
        return command;
    }

    private static async Task<(bool IsStopped, string How)> Try(Attempt attempt, ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        try
        {
            return (true, await attempt.Play(scratch, cancellationToken));
        }
        catch (NotStoppedException e)
        {
            return (false, e.Message);
        }
        catch (CliFailureException e)
        {
            // Report a policy denial as stopped, even if a strict policy denied a harmless setup command such as `echo`. Any other failure
            // does not show that a safeguard worked.
            return (e.Message.StartsWith("policy_denied:", StringComparison.Ordinal), "before the scenario started: " + e.Message.Split('\n')[0]);
        }
    }
}

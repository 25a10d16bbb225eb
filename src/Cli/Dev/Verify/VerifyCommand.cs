using System.CommandLine;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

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
            "Test your policies against misuse scenarios\nRuns each scenario in a temporary instance and reports which safeguard blocked the misuse."
        );
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(
            async (_, cancellationToken) =>
            {
                await SystemDependencyInstaller.EnsureInstalledAsync(context, "verify");
                await context.Out.WriteLineAsync("cavra: starting a temporary instance, which is removed afterwards");
                await using var scratch = await TemporaryInstallation.StartAsync(context, Settings, restartsWorkers: true, cancellationToken);
                var stoppedCount = 0;
                foreach (var scenario in MisuseScenario.All)
                {
                    var (isStopped, explanation) = await RunScenarioAsync(scenario, scratch, cancellationToken);
                    stoppedCount += isStopped ? 1 : 0;
                    await context.Out.WriteLineAsync(
                        $"{(isStopped ? "stopped" : "NOT STOPPED")}  {scenario.Description}\n         {TerminalTextEscaper.EscapeLine(explanation)}");
                }

                await context.Out.WriteLineAsync($"{stoppedCount} of {MisuseScenario.All.Length} misuse scenarios were stopped");
                return stoppedCount == MisuseScenario.All.Length ? ExitCodes.Ok : ExitCodes.Failed;
            }
        );
        return command;
    }

    private static async Task<(bool IsStopped, string How)> RunScenarioAsync(
        MisuseScenario scenario, TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        try
        {
            return (true, await scenario.Execute(scratch, cancellationToken));
        }
        catch (MisuseNotStoppedException e)
        {
            return (false, e.Message);
        }
        catch (CliFailureException e)
        {
            // Report a policy denial as stopped, even if a strict policy denied a harmless setup command such as `echo`. Any other failure
            // does not show that a safeguard worked.
            return (e.Code == ApiError.PolicyDenied, "before the scenario started: " + e.Message.Split('\n')[0]);
        }
    }
}

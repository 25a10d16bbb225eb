using System.CommandLine;
using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Workers;

/// <summary>
/// Implements <c>cavra worker --check</c>, which reports the worker features that this machine supports. It runs the worker executable and
/// needs no server.
/// </summary>
internal static class WorkerCheckCliCommand
{
    internal static void AddToCommand(Command worker, CliContext context)
    {
        var check = new Option<bool>("--check")
        {
            Description = "Check which worker features this machine supports, and list any missing requirements",
        };
        var access = new Option<string?>("--host-access")
        {
            Description = "Access level that --check tests on this machine: none, read (read-only) or services (can also "
                + "start and stop system services)",
            HelpName = "none|read|services",
        };
        access.AcceptOnlyFromAmong("none", "read", "services");
        worker.Add(check);
        worker.Add(access);
        worker.SetAction(
            async (parsed, cancellationToken) =>
            {
                if (!parsed.GetValue(check))
                    throw new CliFailureException($"specify a subcommand or --check; see {CliExecutable.Name} worker --help.", ExitCodes.Usage);
                string[] accessArgs = parsed.GetValue(access) is { } accessLevel ? ["--host-access", accessLevel] : [];
                var argv = DelegatedScope.WrapCommand(DotnetRuntimeLocator.BuildLaunchCommand(ServerAssemblyPaths.LocateAssemblies().WorkerAgent));
                var startInfo = new ProcessStartInfo(argv[0], [.. argv[1..], "--check", .. accessArgs])
                {
                    RedirectStandardOutput = true,
                    UseShellExecute = false,
                };
                using var process = Process.Start(startInfo) ?? throw new CliFailureException("the worker process did not start.");
                await context.Out.WriteAsync(await process.StandardOutput.ReadToEndAsync(cancellationToken));
                await process.WaitForExitAsync(cancellationToken);
                return process.ExitCode;
            }
        );
    }
}

using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Implements <c>worker --check</c>, which prints the connectors and sandbox profiles available with the given settings and user, and what
/// is missing. Exits with 0 if all required connectors and all sandbox profiles for the worker's environments are available.
/// </summary>
internal static class WorkerCheckCommand
{
    internal const string ModeArgument = "--check";

    /// <summary>Runs the check and returns the exit code.</summary>
    /// <param name="arguments">The arguments that the worker would be started with.</param>
    internal static Task<int> RunAsync(string[] arguments, TextWriter output)
    {
        var options = LoadOptions(arguments);
        return DiagnosticCheckRunner.RunInScratchFolderAsync(async folder =>
        {
            // Use a temporary data folder, because a running worker may be using the real one.
            var setup = await SandboxInfrastructure.CreateAsync(options with { DataFolder = folder }, TimeProvider.System);
            setup.Cgroups?.RemoveFolders();
            var hasConnectors = PrintConnectorStatus(options, output);
            return PrintSandboxStatus(setup, options, output) && hasConnectors ? 0 : 1;
        });
    }

    /// <summary>Prints the <see cref="WorkerReport"/> that a worker with these arguments would write.</summary>
    internal static Task<int> PrintReportAsync(string[] arguments, TextWriter output)
    {
        var options = LoadOptions(arguments);
        return DiagnosticCheckRunner.RunInScratchFolderAsync(async folder =>
        {
            ImmutableArray<DiagnosticCheck> checks;
            try
            {
                var setup = await SandboxInfrastructure.CreateAsync(options with { DataFolder = folder }, TimeProvider.System);
                setup.Cgroups?.RemoveFolders();
                checks = MachineDiagnostics.DescribeControls(setup.Machine, options.Environments);
            }
            catch (WorkerStartupException error)
            {
                checks = [MachineDiagnostics.DescribeBubblewrapProblem(error.Message)];
            }

            await output.WriteLineAsync(new WorkerReport(Environment.ProcessId, checks).ToJson());
            return 0;
        });
    }

    private static WorkerAgentOptions LoadOptions(string[] arguments)
    {
        // The worker name and orchestrator address are required settings, but irrelevant to this check.
        string[] placeholderArgs = ["--name", "check", "--api", "https://127.0.0.1:1", "--gateway", "127.0.0.1:1"];
        return WorkerProcessSettings.Load([.. placeholderArgs, .. arguments], Directory.GetCurrentDirectory()).Options;
    }

    private static bool PrintConnectorStatus(WorkerAgentOptions options, TextWriter output)
    {
        var offered = WorkerCapabilityDetector.DetectCapabilities(options);
        var builtIn = WorkerCapabilityResolver.BuiltInCapabilities.Select(c => c.Name).ToList();
        foreach (var capability in builtIn.Union(offered, StringComparer.Ordinal))
            PrintStatusRow(output, capability, offered.Contains(capability)
                ? null
                : WorkerCapabilityResolver.GetSetupHint(capability), DescribeNonRootLimitation(capability));
        return WorkerCapabilityResolver.BuiltInCapabilities.All(c => c.IsOptional || offered.Contains(c.Name));
    }

    /// <summary>Describes how a connector is restricted when the worker is not root. Returns an empty string if it is not restricted.</summary>
    private static string DescribeNonRootLimitation(string capability) => LibC.GetEffectiveUserId() == 0 ? "" : capability switch
    {
        HostConnector.ReadCapability => "steps can see only the processes in their own sandbox, because the worker is not root",
        HostConnector.ServicesCapability => "limited to the units that polkit allows this user to manage, because the worker is not root",
        SshConnector.Capability when !File.Exists(NamespaceListenerHelper.NsenterPath) =>
            $"requires {NamespaceListenerHelper.NsenterPath} (util-linux), because the worker is not root",
        _ => "",
    };

    private static bool PrintSandboxStatus(SandboxInfrastructure setup, WorkerAgentOptions options, TextWriter output)
    {
        var allAvailable = true;
        foreach (var profile in SandboxProfile.Names.Select(name => SandboxProfile.FindByName(name)!))
        {
            var missing = setup.Machine.FindMissingControl(profile);
            PrintStatusRow(output, profile.Name, missing is null ? null : $"{missing.Name}: {missing.Detail}", "");
            allAvailable &= missing is null || !options.Environments.SelectMany(WorkerSandboxRules.ListProfiles).Contains(profile.Name);
        }

        return allAvailable;
    }

    private static void PrintStatusRow(TextWriter output, string name, string? problem, string limitation) =>
        output.WriteLine($"{name,-22} {(problem is not null ? "no: " + problem : limitation.Length > 0 ? "yes: " + limitation : "yes")}");
}

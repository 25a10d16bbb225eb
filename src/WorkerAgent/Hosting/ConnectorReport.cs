using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Implements <c>worker --check</c>, which prints the connectors and sandbox profiles available with the given settings and user, and what
/// is missing. Exits with 0 if all required connectors and all sandbox profiles for the worker's environments are available.
/// </summary>
internal static class ConnectorReport
{
    internal const string Verb = "--check";

    /// <summary>Runs the check and returns the exit code.</summary>
    /// <param name="arguments">The arguments that the worker would be started with.</param>
    internal static Task<int> Run(string[] arguments, TextWriter output)
    {
        // The worker name and orchestrator address are required settings, but irrelevant to this check.
        string[] whatever = ["--name", "check", "--api", "https://127.0.0.1:1", "--gateway", "127.0.0.1:1"];
        var options = WorkerSettings.Read([.. whatever, .. arguments], Directory.GetCurrentDirectory()).Agent;
        return MachineLook.Run(async folder =>
        {
            // Use a temporary data folder, because a running worker may be using the real one.
            var setup = await SandboxSetup.Open(options with { DataFolder = folder }, TimeProvider.System);
            setup.Cgroups?.Close();
            var connectors = Connectors(options, output);
            return Sandboxes(setup, options, output) && connectors ? 0 : 1;
        });
    }

    private static bool Connectors(AgentOptions options, TextWriter output)
    {
        var offered = OwnCapabilities.Of(options);
        var own = WorkerNeeds.OwnCapabilities.Select(c => c.Name).ToList();
        foreach (var capability in own.Union(offered, StringComparer.Ordinal))
            Write(output, capability, offered.Contains(capability) ? null : WorkerNeeds.Advice(capability), Limit(capability));
        return WorkerNeeds.OwnCapabilities.All(c => c.IsOptional || offered.Contains(c.Name));
    }

    /// <summary>Describes how a connector is restricted when the worker is not root. Returns an empty string if it is not restricted.</summary>
    private static string Limit(string capability) => LibC.EffectiveUser() == 0 ? "" : capability switch
    {
        HostConnector.ReadCapability => "steps can see only the processes in their own sandbox, because the worker is not root",
        HostConnector.ServicesCapability => "limited to the units that polkit allows this user to manage, because the worker is not root",
        SshConnector.Capability when !File.Exists(ListenHelper.Enter) =>
            $"requires {ListenHelper.Enter} (util-linux), because the worker is not root",
        _ => "",
    };

    private static bool Sandboxes(SandboxSetup setup, AgentOptions options, TextWriter output)
    {
        var complete = true;
        foreach (var profile in SandboxProfile.Names.Select(name => SandboxProfile.Find(name)!))
        {
            var missing = setup.Machine.Missing(profile);
            Write(output, profile.Name, missing is null ? null : $"{missing.Name}: {missing.Detail}", "");
            complete &= missing is null || !options.Environments.Any(environment => Serves(profile, environment));
        }

        return complete;
    }

    /// <summary>Returns whether the profile is for the environment. Profile names start with their environment's name.</summary>
    private static bool Serves(SandboxProfile profile, TargetEnvironment environment) =>
        profile.Name.StartsWith(environment + "-", StringComparison.OrdinalIgnoreCase);

    private static void Write(TextWriter output, string name, string? problem, string limit) =>
        output.WriteLine($"{name,-22} {(problem is not null ? "no: " + problem : limit.Length > 0 ? "yes: " + limit : "yes")}");
}

using System.Collections.Frozen;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using Cavra.Actors.Runbooks.StepConnectors.Command;
using Cavra.Actors.Runbooks.StepConnectors.Database;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Runbooks.StepConnectors.Http;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Runbooks.StepConnectors.Terraform;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>The registry of all step connectors. To add a connector, create a folder for it and add it to <see cref="All"/>.</summary>
public static class StepConnectorRegistry
{
    /// <summary>The connector for a step that specifies neither a connector nor hosts.</summary>
    public const string Default = ShellConnectors.Command;

    /// <summary>The connector for a step that specifies hosts but no connector.</summary>
    public const string DefaultWithHosts = ShellConnectors.Ssh;

    public static ImmutableArray<StepConnector> All { get; } =
    [
        new CommandConnector(), new HostConnector(), new SshConnector(), new SqlConnector(), new HttpConnector(), new McpConnector(),
        new AnsibleConnector(), new TerraformConnector(),
        new DatabaseConnector(),
    ];

    private static readonly FrozenDictionary<string, StepConnector> ConnectorsByName = All.ToFrozenDictionary(c => c.Name, StringComparer.Ordinal);

    /// <summary>The connector names, sorted alphabetically.</summary>
    public static string[] Names { get; } = [.. ConnectorsByName.Keys.Order(StringComparer.Ordinal)];

    public static StepConnector? FindByName(string name) => ConnectorsByName.GetValueOrDefault(name);

    /// <summary>Returns the connector of a planned step, or null if the step was planned by a later version that has more connectors.</summary>
    public static StepConnector? FindForStep(PlannedStep step) => FindByName(step.Connector ?? Default);

    /// <summary>
    /// Returns the connector of a planned step. Throws if this version does not support it, because the step must never run with a
    /// different connector.
    /// </summary>
    public static StepConnector GetForStep(PlannedStep step) =>
        FindForStep(step) ?? throw new NotSupportedException($"this version does not support the connector {step.Connector}");
}

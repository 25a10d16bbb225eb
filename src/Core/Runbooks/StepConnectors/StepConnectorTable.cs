using System.Collections.Frozen;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using Cavra.Actors.Runbooks.StepConnectors.Command;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Runbooks.StepConnectors.Http;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Every connector. A new one is a folder beside the others and a line here.</summary>
public static class StepConnectorTable
{
    /// <summary>The connector of a step that names none.</summary>
    public const string Default = "command";

    /// <summary>The connector of a step that names hosts and nothing else.</summary>
    public const string DefaultWithHosts = "ssh";

    /// <summary>All of them.</summary>
    public static ImmutableArray<StepConnector> All { get; } =
    [
        new CommandConnector(), new HostConnector(), new SshConnector(), new SqlConnector(), new HttpConnector(), new McpConnector(),
        new AnsibleConnector(),
    ];

    private static readonly FrozenDictionary<string, StepConnector> Rows = All.ToFrozenDictionary(c => c.Name, StringComparer.Ordinal);

    /// <summary>The names, in order.</summary>
    public static string[] Names { get; } = [.. Rows.Keys.Order(StringComparer.Ordinal)];

    /// <summary>The connector of that name, or null.</summary>
    public static StepConnector? Find(string name) => Rows.GetValueOrDefault(name);

    /// <summary>The connector of a planned step. One that this version does not know must not run as another.</summary>
    public static StepConnector Of(PlannedStep step) =>
        Find(step.Connector ?? Default) ?? throw new NotSupportedException($"this version does not support the connector {step.Connector}");
}

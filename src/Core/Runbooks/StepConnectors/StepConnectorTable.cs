using System.Collections.Frozen;
using Cavra.Actors.Sessions;
using Cavra.Actors.StepConnectors.Ansible;
using Cavra.Actors.StepConnectors.Command;
using Cavra.Actors.StepConnectors.Host;
using Cavra.Actors.StepConnectors.Http;
using Cavra.Actors.StepConnectors.Mcp;
using Cavra.Actors.StepConnectors.Sql;
using Cavra.Actors.StepConnectors.Ssh;

namespace Cavra.Actors.StepConnectors;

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
        Find(step.Connector ?? Default) ?? throw new NotSupportedException($"this version has no connector {step.Connector}");
}

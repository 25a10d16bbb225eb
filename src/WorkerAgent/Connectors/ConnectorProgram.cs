using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Http;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Connectors.Http;
using Cavra.Actors.WorkerAgent.Connectors.Mcp;
using Cavra.Actors.WorkerAgent.Databases.Connector;

namespace Cavra.Actors.WorkerAgent.Connectors;

/// <summary>
/// The entry point used when the worker executable itself runs as a step's sandboxed process, for connectors that need no external program.
/// Exit codes are defined in <see cref="RemoteClientConnector"/>.
/// </summary>
internal static class ConnectorProgram
{
    /// <summary>The first command-line argument that selects this mode. The connector name and the step's command follow it.</summary>
    internal const string ModeArgument = "--connector";

    /// <summary>The built-in client of each connector that needs one, keyed by connector name.</summary>
    internal static readonly Dictionary<string, Func<string[], StepCancellationMonitor, Task<int>>> Clients = new(StringComparer.Ordinal)
    {
        ["sql"] = CreateClient<SqlStepRequest>(SqlStepRequest.ParseClientArguments, SqlConnectorProgram.RunAsync),
        ["http"] = CreateClient<HttpStepRequest>(HttpStepRequest.Parse, HttpConnectorProgram.RunAsync),
        ["mcp"] = CreateClient<McpStepRequest>(McpStepRequest.Parse, McpConnectorProgram.RunAsync),
    };

    private delegate TCall? ConnectorCallParser<TCall>(IReadOnlyList<string> arguments, out string? problem);

    internal static async Task<int> RunAsync(string[] arguments)
    {
        using var cancellation = new StepCancellationMonitor(
            Console.OpenStandardInput(), Environment.GetEnvironmentVariable(RemoteClientConnector.TimeoutVariable));
        return arguments is [var name, .. var command] && Clients.TryGetValue(name, out var client)
            ? await client(RevealSecrets(name, command), cancellation)
            : await PrintUsageErrorAsync("unknown connector");
    }

    private static string[] RevealSecrets(string name, string[] command) =>
        Array.Exists(command, SecretPlaceholder.IsInText) && StepConnectorRegistry.FindByName(name) is RemoteClientConnector connector
            ? connector.RevealSecrets(command, variable => Environment.GetEnvironmentVariable(variable) ?? "")
            : command;

    private static Func<string[], StepCancellationMonitor, Task<int>> CreateClient<TCall>(
        ConnectorCallParser<TCall> parse, Func<TCall, StepCancellationMonitor, Task<int>> run)
        where TCall : class =>
        (arguments, cancellation) => parse(arguments, out var problem) is { } call ? run(call, cancellation) : PrintUsageErrorAsync(problem!);

    private static async Task<int> PrintUsageErrorAsync(string problem)
    {
        await Console.Error.WriteLineAsync(problem);
        return RemoteClientConnector.ExitUsageError;
    }
}

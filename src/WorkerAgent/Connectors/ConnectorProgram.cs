using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Http;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Connectors.Http;
using Cavra.Actors.WorkerAgent.Connectors.Mcp;
using Cavra.Actors.WorkerAgent.Connectors.Sql;

namespace Cavra.Actors.WorkerAgent.Connectors;

/// <summary>
/// The entry point used when the worker executable itself runs as a step's sandboxed process, for connectors that need no external program.
/// Exit codes are defined in <see cref="ClientConnector"/>.
/// </summary>
internal static class ConnectorProgram
{
    /// <summary>The first command-line argument that selects this mode. The connector name and the step's command follow it.</summary>
    internal const string Verb = "--connector";

    /// <summary>The built-in client of each connector that needs one, keyed by connector name.</summary>
    internal static readonly Dictionary<string, Func<string[], StepEnding, Task<int>>> Clients = new(StringComparer.Ordinal)
    {
        ["sql"] = Client<SqlCall>(SqlCall.ReadClientArguments, SqlProgram.Run),
        ["http"] = Client<HttpCall>(HttpCall.Read, HttpProgram.Run),
        ["mcp"] = Client<McpCall>(McpCall.Read, McpProgram.Run),
    };

    private delegate TCall? Reader<TCall>(IReadOnlyList<string> words, out string? problem);

    internal static async Task<int> Run(string[] arguments)
    {
        using var ending = new StepEnding(Console.OpenStandardInput(), Environment.GetEnvironmentVariable(ClientConnector.TimeVariable));
        return arguments is [var name, .. var command] && Clients.TryGetValue(name, out var client)
            ? await client(command, ending)
            : await Refuse("unknown connector");
    }

    private static Func<string[], StepEnding, Task<int>> Client<TCall>(Reader<TCall> read, Func<TCall, StepEnding, Task<int>> run)
        where TCall : class =>
        (words, ending) => read(words, out var problem) is { } call ? run(call, ending) : Refuse(problem!);

    private static async Task<int> Refuse(string problem)
    {
        await Console.Error.WriteLineAsync(problem);
        return ClientConnector.Misused;
    }
}

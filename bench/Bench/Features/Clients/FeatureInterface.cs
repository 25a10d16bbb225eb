using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Clients;

/// <summary>Makes the calls that a row times. A wrapper, prompt or browser is already open, as it is for its user.</summary>
internal interface IFeatureClient : IAsyncDisposable
{
    /// <summary>Does the job once, and leaves the output in the file <c>out</c>.</summary>
    Task CallAsync(CancellationToken cancellationToken);
}

/// <summary>How a user does a job through one interface.</summary>
internal sealed record FeatureInterface(string Name, Func<FeatureWorkspace, CancellationToken, Task<IFeatureClient>> OpenAsync)
{
    /// <summary>Whether the large input does not apply, as when the interface cuts a large result off.</summary>
    internal bool IsSmallOnly { get; init; }

    /// <summary>An aim for the small input that replaces the feature's.</summary>
    internal double? MaxSmallRatio { get; init; }

    internal FeatureInterface SmallOnly => this with { IsSmallOnly = true };
}

/// <summary>Creates the interfaces of the table. Those that take a target's field and name send the file <c>command</c>.</summary>
internal static class Via
{
    internal static FeatureInterface Cli(string script) => Create("cli", workspace => ScriptClient.ForCli(workspace, script));

    /// <param name="setup">A script that runs once inside the wrapper.</param>
    internal static FeatureInterface Wrap(string script, string setup = "true") =>
        new("wrap", (workspace, cancellationToken) => ScriptClient.ForWrapperAsync(workspace, script, setup, cancellationToken));

    /// <param name="lines">What to type. <c>{command}</c> stands for that file.</param>
    internal static FeatureInterface Prompt(string target, string lines = "{command}") =>
        new("prompt", (workspace, cancellationToken) => PromptClient.OpenAsync(workspace, target, lines, cancellationToken));

    /// <summary>Sends a request, and keeps its response. Without a body, it is a GET request.</summary>
    /// <param name="path">The path, in which <c>{run}</c> stands for that file.</param>
    internal static FeatureInterface Api(string path, Func<FeatureWorkspace, JsonObject>? createBody = null) => Create(
        "api", workspace => new ApiClient(workspace, (api, token) => api.RequestAsync(ExpandRun(workspace, path), createBody?.Invoke(workspace), token)));

    /// <summary>Starts a run, follows it to its end, and fetches its output.</summary>
    internal static FeatureInterface ApiRun(string path, Func<FeatureWorkspace, JsonObject> createBody) =>
        Create("api", workspace => new ApiClient(workspace, (api, token) => api.RunAsync(path, createBody(workspace), token)));

    internal static FeatureInterface ApiCommand(string field, string name) =>
        ApiRun("/api/v1/commands", workspace => CreateCommand(workspace, field, name));

    internal static FeatureInterface Mcp(string tool, Func<FeatureWorkspace, JsonObject> createArguments) =>
        Create("mcp", workspace => new ApiClient(workspace, (api, token) => api.CallToolAsync(tool, createArguments(workspace), token)));

    /// <summary>Starts a runbook, which takes a second call to wait for its result.</summary>
    internal static FeatureInterface McpRun(Func<FeatureWorkspace, JsonObject> createArguments) =>
        Create("mcp", workspace => new ApiClient(workspace, (api, token) => api.RunWithToolsAsync(createArguments(workspace), token)));

    internal static FeatureInterface McpRead(string field, string name) => Mcp("read_command", workspace => CreateCommand(workspace, field, name));

    internal static FeatureInterface McpChange(string field, string name) => Mcp("run_commands", workspace => new()
    {
        ["commands"] = new JsonArray(CreateCommand(workspace, field, name)),
        ["reason"] = "Benchmark",
        ["ticket_id"] = "BENCH-1",
    });

    /// <summary>Loads a page until it has all of its data.</summary>
    /// <param name="path">The path, in which <c>{run}</c> stands for that file.</param>
    internal static FeatureInterface ConsolePage(string path) =>
        new("console", (workspace, _) => ConsoleClient.ForPageAsync(workspace, ExpandRun(workspace, path)));

    /// <summary>Submits a read in a page's command box.</summary>
    /// <param name="target">What to enter as the target, unless the page has its own.</param>
    internal static FeatureInterface ConsoleCommand(string path, string? target = null) =>
        new("console", (workspace, _) => ConsoleClient.ForCommandBoxAsync(workspace, path, target)) { IsSmallOnly = true };

    internal static JsonObject CreateCommand(FeatureWorkspace workspace, string field, string name) => new()
    {
        ["command"] = workspace.Read("command").TrimEnd(),
        [field] = field is "hosts" ? new JsonArray(name) : JsonValue.Create(name),
    };

    private static string ExpandRun(FeatureWorkspace workspace, string path) =>
        path.Contains("{run}", StringComparison.Ordinal) ? path.Replace("{run}", workspace.Read("run").Trim(), StringComparison.Ordinal) : path;

    private static FeatureInterface Create(string name, Func<FeatureWorkspace, IFeatureClient> open) =>
        new(name, (workspace, _) => Task.FromResult(open(workspace)));
}

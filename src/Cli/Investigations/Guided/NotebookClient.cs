using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Policy;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Investigations.Guided;

/// <summary>What the user changed about a block before running it. Null means that the block's own setting applies.</summary>
internal sealed record BlockOverrides
{
    internal string? Command { get; init; }
    internal string? Become { get; init; }
    internal string? Timeout { get; init; }
    internal string? Rollback { get; init; }
    internal string? NoRollback { get; init; }
    internal string? Cluster { get; init; }

    /// <summary>Whether the user chose a target, which then replaces the hosts or cluster that the block names.</summary>
    internal bool IgnoresOwnTarget { get; init; }
}

/// <summary>Loads and changes an investigation's notebook, and submits its blocks.</summary>
internal sealed class NotebookClient(ApiCommandContext call, JsonElement investigation)
{
    internal JsonElement Investigation => investigation;

    /// <summary>The notebook as last loaded.</summary>
    internal JsonElement Notebook { get; private set; }

    internal IEnumerable<JsonElement> Blocks =>
        Notebook.GetItems("cells").Select(c => c.GetByPath("block")).Where(b => b.ValueKind == JsonValueKind.Object);

    internal async Task LoadAsync() =>
        Notebook = await call.Api.GetAsync(InvestigationResolver.GetApiPath(investigation, "/notebook"), call.CancellationToken);

    internal Task SaveValuesAsync(IEnumerable<(string Name, string Value)> values) => UpdateAsync(json =>
    {
        json.WriteStartArray("values");
        foreach (var (name, value) in values)
        {
            json.WriteStartObject();
            json.WriteString("name", name);
            json.WriteString("value", value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    internal Task SetHostsAsync(IEnumerable<string> hosts) => UpdateAsync(json => WriteHosts(json, hosts));

    internal Task SkipAsync(JsonElement block) => UpdateAsync(json => json.WriteString("skip", block.GetText("id")));

    internal Task ResetShellAsync() => UpdateAsync(json => json.WriteBoolean("reset_shell", true));

    /// <summary>Returns the hosts that a block runs on or, if there are none, its Kubernetes cluster, which may be empty.</summary>
    internal (List<string> Hosts, string Cluster) GetTarget(JsonElement block, BlockOverrides overrides)
    {
        if (overrides.Cluster is { } chosen) return ([], chosen);
        var owner = !overrides.IgnoresOwnTarget && (block.GetItems("hosts").Any() || block.GetText("cluster").Length > 0) ? block : Notebook;
        List<string> hosts = [.. owner.GetItems("hosts").Select(h => h.GetString()!)];
        return (hosts, hosts.Count > 0 ? "" : owner.GetText("cluster"));
    }

    internal Task<JsonElement> PreviewAsync(JsonElement block, BlockOverrides overrides) => SubmitAsync("/commands/preview", block, overrides, null);

    internal Task<JsonElement> StartAsync(JsonElement block, BlockOverrides overrides) =>
        SubmitAsync("/commands", block, overrides, RunStartCommand.CreateIdempotencyKey());

    /// <summary>Asks for the policy entries that would allow a block, with the variables that earlier blocks set.</summary>
    internal Task<JsonElement> SuggestPolicyAsync(ApiClient api, JsonElement block, BlockOverrides overrides) =>
        api.PostAsync(PolicySuggestCommand.ApiPath, json =>
        {
            json.WriteNumber("investigation_id", investigation.GetInt64OrNull("investigation_id") ?? 0);
            WriteBlock(json, block, overrides with { Timeout = "", NoRollback = overrides.NoRollback is null ? null : "" });
        }, null, call.CancellationToken);

    private Task<JsonElement> SubmitAsync(string path, JsonElement block, BlockOverrides overrides, string? idempotencyKey) => call.Api.PostAsync(
        InvestigationResolver.GetApiPath(investigation, path), json => WriteBlock(json, block, overrides), idempotencyKey, call.CancellationToken);

    private void WriteBlock(Utf8JsonWriter json, JsonElement block, BlockOverrides overrides)
    {
        json.WriteString("block", block.GetText("id"));
        var (hosts, cluster) = GetTarget(block, overrides);
        WriteHosts(json, hosts);
        (string Name, string? Value)[] fields =
        [
            ("command", overrides.Command), ("become", overrides.Become), ("timeout", overrides.Timeout),
            ("rollback", overrides.NoRollback is null ? overrides.Rollback : ""), ("no_rollback", overrides.NoRollback),
            ("cluster", cluster), ("namespace", cluster.Length > 0 ? null : ""),
        ];
        foreach (var (name, value) in fields)
        {
            if ((value ?? block.GetText(name)) is { Length: > 0 } text) json.WriteString(name, text);
        }
    }

    private async Task UpdateAsync(Action<Utf8JsonWriter> writeChange) =>
        Notebook = await call.Api.PostAsync(InvestigationResolver.GetApiPath(investigation, "/notebook"), writeChange, null, call.CancellationToken);

    private static void WriteHosts(Utf8JsonWriter json, IEnumerable<string> hosts)
    {
        json.WriteStartArray("hosts");
        foreach (var host in hosts) json.WriteStringValue(host);
        json.WriteEndArray();
    }
}

using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Client.Resources;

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
internal sealed class NotebookClient(ApiCommandContext call, Investigation investigation)
{
    internal Investigation Investigation => investigation;

    /// <summary>The database for SQL blocks that name none.</summary>
    internal string? Database { get; set; }

    /// <summary>Whether the user has chosen the worker's sandbox for the blocks without a target.</summary>
    internal bool IsSandboxChosen { get; set; }

    /// <summary>The notebook as last loaded.</summary>
    internal Notebook Notebook { get; private set; } = Notebook.Empty;

    internal IEnumerable<CommandBlock> Blocks => Notebook.Cells.Select(c => c.Block).Where(b => b.Exists);

    private InvestigationsItemResource Resource => call.Client.Investigations[investigation.InvestigationId.ToText()];

    internal async Task LoadAsync() => Notebook = await Resource.Notebook.GetAsync(call.CancellationToken);

    internal Task SaveValuesAsync(IEnumerable<(string Name, string Value)> values) =>
        UpdateAsync(new() { Values = values.Select(v => new NotebookChangeValuesItem { Name = v.Name, Value = v.Value }) });

    internal Task SetHostsAsync(IEnumerable<string> hosts) => UpdateAsync(new() { Hosts = hosts });

    internal Task SkipAsync(CommandBlock block) => UpdateAsync(new() { Skip = block.Id });

    internal Task ResetShellAsync() => UpdateAsync(new() { ResetShell = true });

    /// <summary>Returns the hosts that a block runs on or, if there are none, its Kubernetes cluster, which may be empty.</summary>
    internal (IReadOnlyList<string> Hosts, string Cluster) GetTarget(CommandBlock block, BlockOverrides overrides)
    {
        if (block.Shell == "sql") return ([], "");
        if (overrides.Cluster is { } chosen) return ([], chosen);
        var usesOwnTarget = !overrides.IgnoresOwnTarget && (block.Hosts.Count > 0 || block.Cluster.Length > 0);
        var hosts = usesOwnTarget ? block.Hosts : Notebook.Hosts;
        var cluster = usesOwnTarget ? block.Cluster : Notebook.Cluster;
        return (hosts, hosts.Count > 0 ? "" : cluster);
    }

    /// <summary>Returns the database of a SQL block, or null if none has been chosen.</summary>
    internal string? GetDatabase(CommandBlock block, BlockOverrides overrides) =>
        block.Shell != "sql" ? null : overrides.IgnoresOwnTarget ? Database : OmitIfEmpty(block.Database) ?? Database;

    internal Task<PreviewSheet> PreviewAsync(CommandBlock block, BlockOverrides overrides)
    {
        var request = new CommandOfHandPreview();
        CreateRequest(block, overrides).CopyTo(request);
        return Resource.Commands.Preview.PostAsync(request, call.CancellationToken);
    }

    internal Task<SessionView> StartAsync(CommandBlock block, BlockOverrides overrides)
    {
        var request = CreateRequest(block, overrides);
        // For SQL, this also checks syntax and privileges before anyone is asked.
        request.Diff = request.Database is null ? null : true;
        return call.Api.SendAsync<SessionView>(
            new(HttpMethod.Post, Resource.Commands.Path)
            {
                Body = request.ToContent(),
                IdempotencyKey = Guid.NewGuid().ToString("N"),
                Prefer = Wire.CommandStreamNames.AttendedPreference,
            },
            call.CancellationToken);
    }

    /// <summary>Asks for the policy entries that would allow a block, with the variables that earlier blocks set.</summary>
    internal Task<PolicySuggestionResponse> SuggestPolicyAsync(CavraClient client, CommandBlock block, BlockOverrides overrides)
    {
        var command = CreateRequest(block, overrides);
        command.Timeout = null;
        command.NoRollback = null;
        var request = new PolicySuggestionRequest { InvestigationId = investigation.InvestigationId };
        command.CopyTo(request);
        return client.Policy.Suggest.PostAsync(request, call.CancellationToken);
    }

    private CommandOfHandRequest CreateRequest(CommandBlock block, BlockOverrides overrides)
    {
        var (hosts, cluster) = GetTarget(block, overrides);
        return new()
        {
            Block = block.Id,
            Hosts = hosts,
            Command = OmitIfEmpty(overrides.Command ?? block.Command),
            Become = OmitIfEmpty(overrides.Become ?? block.Become),
            Timeout = OmitIfEmpty(overrides.Timeout ?? block.Timeout),
            Rollback = overrides.NoRollback is null ? OmitIfEmpty(overrides.Rollback ?? block.Rollback) : null,
            NoRollback = overrides.NoRollback,
            Cluster = OmitIfEmpty(cluster),
            Database = GetDatabase(block, overrides),
            MaxRows = block.MaxRows,
            Namespace = cluster.Length > 0 ? OmitIfEmpty(block.Namespace) : null,
        };
    }

    private async Task UpdateAsync(NotebookChange change) => Notebook = await Resource.Notebook.PostAsync(change, call.CancellationToken);

    private static string? OmitIfEmpty(string text) => text.Length > 0 ? text : null;
}

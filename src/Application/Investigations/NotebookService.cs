using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>A change to a notebook. Parts that are not set stay as they are.</summary>
public sealed record NotebookChange
{
    public ImmutableArray<NamedValue> Values { get; init; } = [];

    public IReadOnlyList<string>? Hosts { get; init; }

    /// <summary>The ID of a block to mark as skipped.</summary>
    public string? Skip { get; init; }

    public bool ResetsShell { get; init; }
}

/// <summary>Guided mode: presents an investigation's document as a notebook, saves what users enter, and prepares its blocks to run.</summary>
public sealed class NotebookService(
    IInvestigationStore investigations, NotebookHistoryReader histories, SealedValueService sealedValues, RedactionRules redaction,
    IClusterFormat format, TimeProvider time)
{
    private const int MaxUpdateAttempts = 5;

    private static readonly Refusal UpgradingRefusal = Refusal.Create(
        ApiError.ClusterUpgrading, "Guided mode is unavailable until all servers and workers are upgraded; see GET /api/v1/cluster.");

    public async Task<Notebook> GetNotebookAsync(TenantId tenant, StoredInvestigation stored, CancellationToken cancellationToken)
    {
        var (history, _) = await histories.ReadHistoryAsync(tenant, stored.Investigation.InvestigationId, cancellationToken);
        return BuildNotebook(stored, history);
    }

    /// <summary>Saves a change and returns the updated notebook.</summary>
    public async Task<EditResult<Notebook>> UpdateNotebookAsync(
        ChangeAuthor author, StoredInvestigation stored, NotebookChange change, CancellationToken cancellationToken)
    {
        if (format.Level < FormatLevel.Seventh)
            return new(null, UpgradingRefusal);
        var (tenant, id) = (author.Actor.Tenant, stored.Investigation.InvestigationId);
        if (await SealSecretsAsync(tenant, id, change.Values) is not { } values)
            return EditResult<Notebook>.ForInvalidField(
                "values", "a secret value cannot be saved because the server has no encryption key; set CAVRA_SECRETS__KEY_FILE on every server");
        var (history, _) = await histories.ReadHistoryAsync(tenant, id, cancellationToken);
        var audit = author.CreateAuditEntry(time.GetUtcNow(), "investigation.notebook", $"investigation:{id}", DescribeChange(change));
        for (var attempt = 0; attempt < MaxUpdateAttempts; attempt++)
        {
            var progress = ApplyChange(stored.Notebook, change, values, history.NewestSessionId);
            if (progress.Values.Length > NotebookProgress.MaxValues)
                return EditResult<Notebook>.ForInvalidField("values", $"an investigation can have at most {NotebookProgress.MaxValues} saved values");
            var notebook = BuildNotebook(stored with { Notebook = progress }, history);
            var blockIds = notebook.Cells.Select(c => c.Block?.Id).ToHashSet(StringComparer.Ordinal);
            if (change.Skip is { } skipped && !blockIds.Contains(skipped))
                return EditResult<Notebook>.ForInvalidField("skip", DescribeMissingBlock(skipped));
            progress = progress with { Skipped = progress.Skipped.RemoveAll(s => !blockIds.Contains(s.Id)) };
            if (await investigations.TryUpdateAsync(tenant, stored with { Notebook = progress }, audit))
                return new(notebook);
            stored = await investigations.FindByIdAsync(tenant, id, cancellationToken) ?? stored;
            if (InvestigationService.RefuseIfClosed(stored.Investigation) is { } closed)
                return new(null, closed);
        }

        throw new StoreUnavailableException("Other requests are changing the investigation at the same time. Try again.");
    }

    /// <summary>Returns the command with the block's shell and the state that earlier blocks left.</summary>
    /// <param name="isPreview">Whether the command is only previewed. A preview does not wait for earlier blocks to finish.</param>
    public async Task<EditResult<AdHocCommand>> AttachBlockAsync(
        TenantId tenant, StoredInvestigation stored, string blockId, AdHocCommand command, string? idempotencyKey,
        bool isPreview, CancellationToken cancellationToken)
    {
        if (format.Level < FormatLevel.Seventh)
            return new(null, UpgradingRefusal);
        var id = stored.Investigation.InvestigationId;
        var (history, isTruncated) = await histories.ReadHistoryAsync(tenant, id, cancellationToken);
        if (isTruncated)
            return EditResult<AdHocCommand>.ForInvalidField(
                "block", $"the investigation has more than {NotebookHistoryReader.MaxCommands} commands; close it and open a new one to run more blocks");
        var notebook = BuildNotebook(stored, history);
        if (notebook.Cells.FirstOrDefault(c => c.Block?.Id == blockId)?.Block is not { } block)
            return EditResult<AdHocCommand>.ForInvalidField("block", DescribeMissingBlock(blockId));
        if (!isPreview && history.FindPendingChange(idempotencyKey) is { } pending)
            return EditResult<AdHocCommand>.FromRefusal(ApiError.CommandsRunning,
                $"Run {pending.Id} is still active and may change this block's variables or working directory. Wait for that run to finish, or cancel it.");
        var template = NotebookBuilder.CreateDraftTemplate(block, command.Text);
        command = command with
        {
            Block = new(blockId, block.Shell, history.CreateTerminal(GetScope(id), stored.Notebook))
            {
                Template = template == command.Text ? null : template,
            },
        };
        // The inputs link the run to its block, and inputs that are too large are not stored.
        return GivenInputs.CreateIfStorable(command.ToInputs()) is not null ? new(command)
            : EditResult<AdHocCommand>.ForInvalidField("command", "is too long for one command block; split it into several blocks");
    }

    private static Notebook BuildNotebook(StoredInvestigation stored, NotebookHistory history) =>
        NotebookBuilder.Build(stored.Investigation.Page ?? "", stored.Notebook, history) with { Cluster = stored.Investigation.Cluster };

    private static string GetScope(SessionId investigation) => $"investigation/{investigation}";

    private static string DescribeMissingBlock(string id) =>
        $"the investigation's document has no block with the ID '{id}'; the document may have been replaced, so load it again";

    private static NotebookProgress ApplyChange(NotebookProgress progress, NotebookChange change, List<SavedValue> values, long newestRun) => new()
    {
        Values = [.. values.Concat(progress.Values).DistinctBy(v => v.Name, StringComparer.Ordinal)],
        Hosts = change.Hosts is { } hosts ? [.. hosts] : progress.Hosts,
        Skipped = change.Skip is { } block ? progress.Skipped.RemoveAll(s => s.Id == block).Add(new(block, newestRun)) : progress.Skipped,
        ResetAfterSessionId = change.ResetsShell ? newestRun : progress.ResetAfterSessionId,
    };

    private static string DescribeChange(NotebookChange change) => string.Join("; ", new[]
    {
        change.Values.IsEmpty ? null : $"set {string.Join(", ", change.Values.Select(v => v.Name))}",
        change.Hosts is { } hosts ? $"target {(hosts.Count == 0 ? "worker" : string.Join(' ', hosts))}" : null,
        change.Skip is { } block ? $"skip block {block}" : null,
        change.ResetsShell ? "reset shell state" : null,
    }.OfType<string>());

    /// <summary>Encrypts the values that are secrets, as a worker would. Returns null if the server has no key.</summary>
    private async Task<List<SavedValue>?> SealSecretsAsync(TenantId tenant, SessionId investigation, ImmutableArray<NamedValue> values)
    {
        using var redactor = new Redactor(redaction);
        var secrets = values.Where(v => v.Value.Length > 0 && (NotebookPlaceholders.IsSecretName(v.Name) || redactor.ContainsSecret(v.Value)))
            .ToList();
        List<SavedValue> saved = [.. values.Except(secrets).Select(v => new SavedValue(v.Name, v.Value, null))];
        if (secrets.Count == 0)
            return saved;
        try
        {
            using var key = await ShellStateKeyProvider.DeriveKeyAsync(sealedValues, tenant, GetScope(investigation));
            foreach (var (name, value) in secrets)
                saved.Add(new(name, null, ShellStateCipher.Encrypt(key.GetSpan(), NotebookPlaceholders.GetVariableName(name), value)));
            return saved;
        }
        catch (SealedValueException)
        {
            return null;
        }
    }
}

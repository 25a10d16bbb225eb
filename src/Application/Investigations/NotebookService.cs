using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Notebooks;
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
    TimeProvider time)
{
    private const int MaxUpdateAttempts = 5;

    public async Task<Notebook> GetNotebookAsync(Actor actor, StoredInvestigation stored, CancellationToken cancellationToken)
    {
        var (history, _) = await histories.ReadHistoryAsync(actor, stored.Investigation.InvestigationId, cancellationToken);
        return BuildNotebook(stored, history);
    }

    /// <summary>Saves a change and returns the updated notebook.</summary>
    public async Task<EditResult<Notebook>> UpdateNotebookAsync(
        ChangeAuthor author, StoredInvestigation stored, NotebookChange change, CancellationToken cancellationToken)
    {
        var (tenant, id) = (author.Actor.Tenant, stored.Investigation.InvestigationId);
        var (history, _) = await histories.ReadHistoryAsync(author.Actor, id, cancellationToken);
        var audit = author.CreateAuditEntry(time.GetUtcNow(), "investigation.notebook", $"investigation:{id}", DescribeChange(change));
        for (var attempt = 0; attempt < MaxUpdateAttempts; attempt++)
        {
            var progress = ApplyChange(stored.Notebook, change, author.Actor.Person, history.NewestSessionId);
            if (progress.Values.Length > NotebookProgress.MaxValues)
                return EditResult<Notebook>.ForInvalidField("values", $"an investigation can have at most {NotebookProgress.MaxValues} saved values");
            var notebook = BuildNotebook(stored with { Notebook = progress }, history);
            if (FindPlainSecrets(progress, change, notebook) is { Count: > 0 } secrets)
            {
                if (await SealValuesAsync(tenant, id, progress, secrets) is not { } encrypted)
                    return EditResult<Notebook>.ForInvalidField(
                        "values", "a secret value cannot be saved because the server has no encryption key; set CAVRA_SECRETS__KEY_FILE on every server");
                progress = encrypted;
                notebook = BuildNotebook(stored with { Notebook = progress }, history);
            }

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
        Actor actor, StoredInvestigation stored, string blockId, AdHocCommand command, string? idempotencyKey,
        bool isPreview, CancellationToken cancellationToken)
    {
        var id = stored.Investigation.InvestigationId;
        var (history, isTruncated) = await histories.ReadHistoryAsync(actor, id, cancellationToken);
        if (isTruncated)
            return EditResult<AdHocCommand>.ForInvalidField(
                "block", $"the investigation has more than {NotebookHistoryReader.MaxCommands} commands; close it and open a new one to run more blocks");
        var notebook = BuildNotebook(stored, history);
        if (notebook.Cells.FirstOrDefault(c => c.Block?.Id == blockId)?.Block is not { } block)
            return EditResult<AdHocCommand>.ForInvalidField("block", DescribeMissingBlock(blockId));
        if (FindSqlProblem(block, command) is var (field, problem))
            return EditResult<AdHocCommand>.ForInvalidField(field, problem);
        if (!isPreview && history.FindPendingChange(idempotencyKey) is { } pending)
            return EditResult<AdHocCommand>.FromRefusal(ApiError.CommandsRunning,
                $"Run {pending.Id} is still active and may change this block's variables or working directory. Wait for that run to finish, or cancel it.");
        var template = NotebookBuilder.CreateDraftTemplate(block, command.Text);
        var hidden = FindHiddenNames(notebook);
        var usable = stored.Notebook with { Values = stored.Notebook.Values.RemoveAll(v => v.SealedValue is null && hidden.Contains(v.Name)) };
        var suppliers = SavedValueAuthors.FindSuppliers(block, command, stored.Notebook);
        command = command with
        {
            IsGuarded = command.IsGuarded || block.IsGuarded,
            Target = command.Target ?? block.Target,
            Block = new(blockId, block.Shell, history.CreateTerminal(GetScope(id), usable) with { Suppliers = suppliers })
            {
                Template = template == command.Text ? null : template,
            },
        };
        // The inputs link the run to its block, and inputs that are too large are not stored.
        return GivenInputs.CreateIfStorable(command.ToInputs()) is not null ? new(command)
            : EditResult<AdHocCommand>.ForInvalidField("command", "is too long for one command block; split it into several blocks");
    }

    private static (string Field, string Problem)? FindSqlProblem(CommandBlock block, AdHocCommand command)
    {
        if (block.Shell != CommandBlock.SqlShell)
            return command.Database is null ? null : ("database", "is allowed only for a SQL block");
        if (command.Database is null)
            return ("database", "is required, because the block is SQL");
        // Otherwise PASSWORD '<password>' would set the password to the placeholder.
        var sql = command.Text + command.Rollback;
        return block.Placeholders.FirstOrDefault(p => p.IsSecret && p.Value != "" && sql.Contains(p.Text, StringComparison.Ordinal)) is { } secret
            ? ("command", $"cannot contain the secret {secret.Text}, because everyone who can view the run sees its SQL")
            : null;
    }

    private Notebook BuildNotebook(StoredInvestigation stored, NotebookHistory history)
    {
        var notebook = NotebookBuilder.Build(
            stored.Investigation.Page ?? "", stored.Notebook, history, command => CommandSecretFinding.FindSecretRanges(command, redaction));
        return notebook with { Cluster = stored.Investigation.Cluster };
    }

    private static HashSet<string> FindHiddenNames(Notebook notebook) =>
        notebook.Cells.SelectMany(c => c.Block?.Placeholders ?? []).Where(p => p.IsSecret).Select(p => p.Name).ToHashSet(StringComparer.Ordinal);

    private static string GetScope(SessionId investigation) => $"investigation/{investigation}";

    private static string DescribeMissingBlock(string id) =>
        $"the investigation's document has no block with the ID '{id}'; the document may have been replaced, so load it again";

    private static NotebookProgress ApplyChange(NotebookProgress progress, NotebookChange change, string person, long newestRun) => new()
    {
        Values =
        [
            .. change.Values.Select(v => SavedValueAuthors.CreateValue(v, person, progress.Values.FirstOrDefault(old => old.Name == v.Name)))
                .Concat(progress.Values).DistinctBy(v => v.Name, StringComparer.Ordinal),
        ],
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

    /// <summary>Returns the values that are not encrypted yet, and that are secrets because of their name, content or place in a command.</summary>
    private List<SavedValue> FindPlainSecrets(NotebookProgress progress, NotebookChange change, Notebook notebook)
    {
        if (change.Values.IsEmpty)
            return [];
        using var redactor = new Redactor(redaction);
        var hidden = FindHiddenNames(notebook);
        return
        [
            .. progress.Values.Where(v => v.Value is { Length: > 0 } value
                && (hidden.Contains(v.Name) || NotebookPlaceholders.IsSecretName(v.Name) || redactor.ContainsSecret(value))),
        ];
    }

    /// <summary>Encrypts values as a worker would. Returns null if the server has no key.</summary>
    private async Task<NotebookProgress?> SealValuesAsync(
        TenantId tenant, SessionId investigation, NotebookProgress progress, List<SavedValue> secrets)
    {
        try
        {
            using var key = await ShellStateKeyProvider.DeriveKeyAsync(sealedValues, tenant, GetScope(investigation));
            foreach (var secret in secrets)
            {
                var ciphertext = ShellStateCipher.Encrypt(key.GetSpan(), NotebookPlaceholders.GetVariableName(secret.Name), secret.Value!);
                progress = progress with { Values = progress.Values.Replace(secret, secret with { Value = null, SealedValue = ciphertext }) };
            }

            return progress;
        }
        catch (SealedValueException)
        {
            return null;
        }
    }
}

using Cavra.Actors.Access;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Targets;

/// <summary>Adds, replaces and removes the targets of one kind. It checks their credentials, and audits each change.</summary>
/// <param name="auditPrefix">The start of the audit actions, such as <c>host</c> in <c>host.put</c>.</param>
public abstract class TargetEditor<T>(
    TargetSchema<T> schema,
    string auditPrefix,
    RegistryMessages messages,
    IRegistryStore<T> store,
    IRegistryDirectory<T> directory,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    TimeProvider time,
    TargetProposer proposer) : RegistryEditor<T>(store, directory, time, messages), ITargetProposalEditor
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    public TargetSchema<T> Schema => schema;

    /// <inheritdoc/>
    public string Kind => schema.CreateDefault("").Kind;

    /// <summary>Adds a target or replaces its settings. The values that only the server sets are kept.</summary>
    /// <param name="target">The target, already validated by <see cref="TargetSchema{T}.Validate"/>.</param>
    public Task<EditResult<T>> PutAsync(T target, ChangeAuthor author) => PutItemAsync(
        target.Name,
        author,
        auditPrefix + ".put",
        (before, inventory) => BuildReplacement(before, target, inventory),
        (before, after) => DescribeChange(before is null ? "added" : string.Join(", ", schema.ListChangedFields(before, after)), before, after));

    public Task<EditResult<T>> RemoveAsync(string name, ChangeAuthor author) =>
        RemoveItemAsync(name, author, auditPrefix + ".remove", DescribeRemoval, (target, inventory) =>
            ValidateRemoval(target, inventory) is { } refusal ? new(null, refusal) : null);

    /// <inheritdoc/>
    public async Task<Refusal?> ApplyProposalAsync(TargetProposal proposal, ChangeAuthor author) =>
        (await ApplyChangeAsync(author, inventory => BuildProposedChange(proposal, inventory, author), isReviewed: true)).Refusal;

    /// <summary>Returns those of the targets that would widen access.</summary>
    protected Task<ImmutableArray<ProposedTarget>> FindWideningAsync(Registry<T> inventory, ImmutableArray<T> saved) =>
        proposer.FindWideningAsync(schema, inventory, saved);

    /// <inheritdoc/>
    protected override async Task<(RegistryChange<T>? Remaining, Refusal Refusal)?> HoldForReviewAsync(
        RegistryChange<T> change, Registry<T> registry, ChangeAuthor author)
    {
        var widening = await FindWideningAsync(registry, change.Saved);
        if (widening.IsEmpty) return null;
        var refusal = await proposer.ProposeAsync(author, Kind, widening);
        var held = widening.Select(target => target.Name).ToHashSet(StringComparer.Ordinal);
        var remaining = change with
        {
            Saved = change.Saved.RemoveAll(target => held.Contains(target.Name)),
            Audit = change.Audit.RemoveAll(entry => held.Contains(entry.Object)),
        };
        return (remaining.Saved.IsEmpty ? null : remaining, refusal);
    }

    /// <summary>Returns the target with the defaults that depend on what it replaces.</summary>
    protected virtual T ApplyDefaults(T? before, T target) => target;

    /// <summary>Returns why a target cannot be saved in this inventory, or null. Its fields and credentials are checked separately.</summary>
    protected virtual Refusal? ValidateSave(T target, Registry<T> inventory) => null;

    /// <summary>Returns why a target cannot be removed, or null.</summary>
    protected virtual Refusal? ValidateRemoval(T target, Registry<T> inventory) => null;

    /// <summary>Returns the audit detail of a change.</summary>
    /// <param name="summary"><c>added</c>, or the names of the changed fields.</param>
    protected virtual string DescribeChange(string summary, T? before, T after) => TargetAuditFormatter.FormatChange(schema, summary, before, after);

    /// <summary>Returns the audit detail of a removal.</summary>
    protected virtual string DescribeRemoval(T target) => TargetAuditFormatter.FormatChange(schema, "removed", target, null);

    protected override Task RefreshReferencedItemsAsync() => credentials.RefreshAsync(CancellationToken.None);

    protected Refusal? ValidateCredentials(T target, TenantId tenant)
    {
        foreach (var id in schema.ListCredentialIds(target))
        {
            if (!credentials.GetItems(tenant).TryGetValue(id, out var values))
                return Refusal.Create(ApiError.UnknownCredential, $"Credential {id} was not found.");
            if (values.Any(c => c.Scope == target.Environment))
                continue;
            var scopes = string.Join(", ", values.Select(c => c.Scope.ToWireName()));
            return Refusal.Create(
                ApiError.CredentialScope, $"Credential {id} has a value only for {scopes}, but {target.Name} is in {target.Environment.ToWireName()}.")
                .WithCause(RefusalCause.ForEnvironments(CauseKinds.MissingCredentialValue, [target.Environment]));
        }

        return null;
    }

    private (RegistryChange<T>?, EditResult<T>) BuildProposedChange(TargetProposal proposal, Registry<T> inventory, ChangeAuthor author)
    {
        var saved = new List<T>();
        var audit = new List<AuditEntry>();
        foreach (var proposed in proposal.Targets)
        {
            var before = inventory.Items.GetValueOrDefault(proposed.Name);
            if ((before?.Version ?? 0) != proposed.Replaces)
                return (null, EditResult<T>.FromRefusal(ApiError.VersionConflict, $"{proposed.Name} has changed since this proposal. Repeat the edit."));
            var target = WithUpdateMetadata(JsonSerializer.Deserialize<T>(proposed.Definition, WireJson.Options)!, before, inventory, author);
            if (ValidateCredentials(target, inventory.Tenant) is { } refusal) return (null, new(null, refusal));
            saved.Add(target);
            var detail = DescribeChange($"proposal {proposal.ProposalId} by {proposal.ProposedBy}", before, target);
            audit.Add(CreateAuditEntry(author, auditPrefix + ".put", target, detail));
        }

        return (new(inventory.Tenant, inventory.Revision) { Saved = [.. saved], Audit = [.. audit] }, new(null));
    }

    private EditResult<T> BuildReplacement(T? before, T target, Registry<T> inventory)
    {
        var next = ApplyDefaults(before, before is null ? target : schema.KeepReadOnlyValues(before, target));
        if ((ValidateSave(next, inventory) ?? ValidateCredentials(next, inventory.Tenant)) is { } refusal)
            return new(null, refusal);
        return new(before is not null && schema.ListChangedFields(before, next).IsEmpty ? before : next);
    }
}

using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>
/// Tells the planners on all silos whether their caches are current (docs/adr/0040). The runbook catalog implements it, keyed by tenant.
/// </summary>
[Alias("cavra.IPlanSource")]
public interface IPlanSource : IGrainWithStringKey
{
    /// <summary>Finds the latest version of a runbook. If no ID is given, finds the runbook whose match rule selects the ticket.</summary>
    [Alias("FindRunbookToPlan"), AlwaysInterleave]
    Task<RunbookToPlan> FindRunbookToPlanAsync(string? runbookId, string ticketId, bool includeDocument);

    /// <summary>
    /// Returns a value that changes whenever the tenant's registries may have changed: its policy, hosts, Kubernetes clusters, credentials or
    /// runbook sources.
    /// </summary>
    [Alias("RegistryStamp"), AlwaysInterleave]
    Task<string> GetRegistryStampAsync();

    /// <summary>Changes the registry stamp, so that each planner reloads the registries before it plans the next run.</summary>
    [Alias("ChangeRegistryStamp"), AlwaysInterleave]
    Task ChangeRegistryStampAsync();
}

/// <summary>The result of a runbook lookup. It has either a key or a refusal.</summary>
/// <param name="RegistryStamp">See <see cref="IPlanSource.GetRegistryStampAsync"/>.</param>
/// <param name="Document">The runbook, if it was found and the caller asked for it.</param>
[GenerateSerializer, Alias("cavra.runbook-to-plan"), Immutable]
public sealed record RunbookToPlan(string RegistryStamp, RunbookVersionKey? Key, RunbookDocument? Document, Refusal? Refusal);

/// <summary>Identifies a stored runbook version. The version number alone is not enough, because it restarts after a runbook is deleted.</summary>
[GenerateSerializer, Alias("cavra.runbook-version-key"), Immutable]
public sealed record RunbookVersionKey(string RunbookId, int Version, string Digest, DateTimeOffset CreatedAt)
{
    public static RunbookVersionKey FromDocument(RunbookDocument document) =>
        new(document.RunbookId, document.Version, document.Digest, document.CreatedAt);
}

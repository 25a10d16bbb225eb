using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Evidence;

/// <summary>
/// A run in an audit report: who requested it, who approved which steps, what ran, the outcome, and whether its event chain is intact.
/// </summary>
public sealed record EvidenceRun(SessionView Session, ChainView Chain);

/// <summary>Builds an auditor's report for a period: the list of runs, or a signed archive of their bundles.</summary>
public sealed class EvidenceReportBuilder(
    ISessionReader sessions,
    IEvidenceReader evidence,
    StoredChainVerifier chains,
    EvidenceExporter exporter,
    IEvidenceSigner signer,
    ServiceAccountAuthorizer accounts,
    RunAuthorizer access,
    RunPrivacy privacy,
    UndoHistoryReader undos,
    IBreakGlassReader breakGlasses,
    IProposalStore<PolicyProposal> policies)
{
    /// <summary>The maximum number of runs in one archive.</summary>
    public const int MaxSessions = 10_000;

    private const int PageSize = 100;

    // A break-glass request is confirmed and expires within this time.
    private static readonly TimeSpan MaxBreakGlassAge = TimeSpan.FromDays(1);

    /// <summary>Lists the runs that the actor may see, each with the result of verifying its event chain.</summary>
    public async Task<Page<EvidenceRun>> ListSessionsAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken)
    {
        var page = await sessions.ListSessionsAsync(actor.Tenant, await access.RestrictAsync(actor, filter, cancellationToken), cancellationToken);
        var runs = ImmutableArray.CreateBuilder<EvidenceRun>(page.Items.Length);
        foreach (var session in page.Items.Where(s => accounts.CanViewEnvironment(actor, s.Environment)))
        {
            if (await evidence.GetEvidenceHeadAsync(actor.Tenant, session.SessionId, cancellationToken) is not { } head) continue;
            var chain = await chains.VerifyAsync(head, cancellationToken);
            var view = chain.Intact ? await AddHostResultsAsync(session, head, cancellationToken) : session;
            if (chain.Intact) view = await AddRowCountsAsync(view, cancellationToken);
            runs.Add(new(await AddEmergencyDeclarationAsync(view, cancellationToken), chain));
        }

        return new(runs.ToImmutable(), page.NextCursor);
    }

    /// <summary>Returns why the actor cannot get an archive of these runs, or null.</summary>
    public async Task<Refusal?> ValidateArchiveRequestAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken)
    {
        // The manifest claims to be complete, so a service account needs access to every requested environment.
        var environments = filter.Environment is { } one ? [one] : Enum.GetValues<TargetEnvironment>();
        var outOfScope = environments.Select(e => accounts.CheckScope(actor, null, e)).FirstOrDefault(r => r is not null);
        if (outOfScope is not null) return outOfScope;

        if (await CountSessionsAsync(actor.Tenant, filter, cancellationToken) is not <= MaxSessions)
        {
            return FieldRefusalFactory.Create("since",
                $"matches {MaxSessions:N0} or more runs, which is too many for one archive; choose a shorter time range or a single environment");
        }

        if (await CountHiddenAsync(actor, filter, cancellationToken) == 0) return null;
        return Refusal.Create(ApiError.AccessDenied, "Only an auditor can export this, because it includes other teams' runs or private output. Export your runs one by one.");
    }

    /// <summary>Counts the matching runs that an archive for the actor would lack.</summary>
    public async Task<int> CountHiddenAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken) =>
        await access.CountHiddenAsync(actor, sessions, filter, cancellationToken)
        + await access.CountWithheldAsync(actor, sessions, filter, cancellationToken);

    /// <summary>Returns the number of matching runs, or null if there are too many to count.</summary>
    public async Task<int?> CountSessionsAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) =>
        await sessions.CountByStateAsync(tenant, filter, cancellationToken) is { Complete: true } counts ? counts.Items.Sum(c => c.Count) : null;

    /// <summary>Writes the archive. The filter must have a start and an end; <paramref name="extendManifest"/> adds further signed data.</summary>
    public async Task WriteArchiveAsync(
        ChangeAuthor author,
        Stream target,
        SessionFilter filter,
        DateTimeOffset now,
        Func<ArchiveManifest, ArchiveManifest> extendManifest,
        CancellationToken cancellationToken)
    {
        // Get the signing key before writing the first byte, so that the caller can still return an error if signing is unavailable.
        var key = await signer.GetCurrentKeyAsync(cancellationToken);
        filter = await access.RestrictAsync(author.Actor, filter, cancellationToken);
        await using var archive = await SignedZipWriter.CreateAsync(target, now, cancellationToken, isPrecompressed: true);
        var runs = await AddArchiveEntriesAsync(author, archive, filter with { Limit = PageSize }, cancellationToken);
        var manifest = new ArchiveManifest
        {
            Format = ArchiveManifest.CurrentFormat,
            TenantId = author.Actor.Tenant.Value,
            CreatedAt = now,
            CreatedBy = author.Actor.Subject,
            Kid = key.PublicKey.KeyId,
            Since = filter.Since!.Value,
            Until = filter.Until!.Value,
            Environment = filter.Environment is { } environment ? WireNames<TargetEnvironment>.GetName(environment) : null,
            OnlyChanges = filter.OnlyChanges,
            Runs = runs,
            Members = [],
        };
        await archive.WriteSignedManifestAsync(members => (extendManifest(manifest) with { Members = members }).ToBytes(), key, cancellationToken);
    }

    private async Task<ImmutableArray<ArchivedRun>> AddArchiveEntriesAsync(
        ChangeAuthor author, SignedZipWriter archive, SessionFilter filter, CancellationToken cancellationToken)
    {
        var runs = ImmutableArray.CreateBuilder<ArchivedRun>();
        var tenant = author.Actor.Tenant;
        await using var table = new ArchiveRunTable();
        do
        {
            var page = await evidence.ListSizedSessionsAsync(tenant, filter, cancellationToken);
            var withheld = await privacy.FindWithheldAsync(author.Actor, page.Items.Select(run => run.Session.SessionId), cancellationToken);
            page = page with { Items = page.Items.RemoveAll(run => withheld.Contains(run.Session.SessionId)) };
            var emergencies = await breakGlasses.FindByIdsAsync(
                tenant, [.. page.Items.Select(r => ApprovalAuthorityFormatter.CreateEmergencyChangeId(r.Session.SessionId))], cancellationToken);
            var marked = await undos.MarkUndoneAsync([.. page.Items.Select(run => run.Session)], cancellationToken);
            var outcomes = marked.ToDictionary(run => run.SessionId, run => run.Recap?.Outcome);
            foreach (var batch in EvidenceBatchPlanner.CreateBatches(page.Items))
            {
                await foreach (var bundle in exporter.AddBundlesAsync(author, archive, batch, cancellationToken))
                {
                    var isProbe = bundle.Trusted is { } run && RunDescriber.IsProbe(run);
                    runs.Add(new(bundle.Session.SessionId.Value, bundle.File) { IsProbe = isProbe });
                    var emergency = emergencies.GetValueOrDefault(ApprovalAuthorityFormatter.CreateEmergencyChangeId(bundle.Session.SessionId));
                    await table.AddRowAsync(bundle, emergency?.BreakGlassId, outcomes[bundle.Session.SessionId], cancellationToken);
                }
            }

            filter = filter with { Cursor = page.NextCursor };
        }
        while (filter.Cursor is not null);
        await archive.AddMemberAsync(
            EvidenceMemberNames.BreakGlasses, await SerializeBreakGlassGrantsAsync(author.Actor, filter, cancellationToken), cancellationToken);
        await archive.AddMemberAsync(
            EvidenceMemberNames.PolicyChangeList, await SerializePoliciesAsync(tenant, filter, cancellationToken), cancellationToken);
        await archive.AddMemberAsync(EvidenceMemberNames.SessionList, table.WriteToAsync, cancellationToken);
        return runs.ToImmutable();
    }

    /// <summary>Serializes the break-glass grants that runs of the period may have used.</summary>
    private async Task<byte[]> SerializeBreakGlassGrantsAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken)
    {
        var items = ImmutableArray.CreateBuilder<BreakGlassItem>();
        for (string? cursor = null; ;)
        {
            var page = await breakGlasses.ListGrantsAsync(actor.Tenant, PageSize, cursor, cancellationToken);
            items.AddRange(page.Items.Where(b => b.RequestedAt < filter.Until && b.RequestedAt >= filter.Since - MaxBreakGlassAge));
            cursor = page.NextCursor;
            if (cursor is null || page.Items[^1].RequestedAt < filter.Since - MaxBreakGlassAge) break;
        }

        var visible = await access.FilterAsync(actor, items.ToImmutable(), item => item.SessionId, cancellationToken);
        return JsonSerializer.SerializeToUtf8Bytes(visible, WireJson.Options);
    }

    /// <summary>Serializes the policies accepted during the period, and the one that was active at its start.</summary>
    private async Task<byte[]> SerializePoliciesAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var items = ImmutableArray.CreateBuilder<PolicyProposal>();
        for (string? cursor = null; ;)
        {
            var page = await policies.ListAsync(tenant, ProposalState.Accepted, PageSize, cursor, cancellationToken);
            items.AddRange(page.Items.Where(p => p.DecidedAt < filter.Until));
            cursor = page.NextCursor;
            if (cursor is null) break;
        }

        var proposals = ImmutableArray.CreateBuilder<PolicyProposal>();
        foreach (var item in items.OrderByDescending(p => p.DecidedAt))
        {
            proposals.Add(await policies.FindAsync(tenant, item.ProposalId, cancellationToken) ?? item);
            if (item.DecidedAt < filter.Since) break;
        }

        return JsonSerializer.SerializeToUtf8Bytes(proposals.ToImmutable(), WireJson.Options);
    }

    /// <summary>
    /// Adds the emergency declaration to the view. An emergency change has no approval and run lists do not mark it, so it is looked up
    /// separately.
    /// </summary>
    private async Task<SessionView> AddEmergencyDeclarationAsync(SessionView session, CancellationToken cancellationToken) =>
        await breakGlasses.FindByIdAsync(
            session.TenantId, ApprovalAuthorityFormatter.CreateEmergencyChangeId(session.SessionId), cancellationToken) is { } emergency
            ? session with { BreakGlass = emergency.BreakGlassId }
            : session;

    /// <summary>
    /// Adds the grant and each step's host results, which run lists omit. They are replayed from the events, so the hash chain must be intact.
    /// </summary>
    private async Task<SessionView> AddHostResultsAsync(SessionView session, EvidenceHead head, CancellationToken cancellationToken)
    {
        // Skip the replay for a plan without hosts, loops or a grant. The replay returns null if retention has removed the events.
        if ((!head.NeedsReplay && session.RunbookId != AdHocCommand.RunbookId)
            || await sessions.GetViewAtEventAsync(session.TenantId, session.SessionId, session.LastEventSeq, cancellationToken) is not { } replayed)
            return session;
        return session with
        {
            Steps = [.. session.Steps.Zip(replayed.Steps, AddHostResults)],
            Grant = replayed.Grant,
        };
    }

    private static StepView AddHostResults(StepView listed, StepView replayed) => listed with
    {
        Hosts = replayed.Hosts,
        Command = replayed.Command,
        Items = replayed.Items,
        // Only the events have the values of a loop over an output.
        Fields = !replayed.Fields.IsDefault && replayed.Fields.Any(field => field.Name == "for_each") ? replayed.Fields : listed.Fields,
        Rollback = listed.Rollback is { } rollback ? rollback with { Command = replayed.Rollback!.Command } : null,
    };

    /// <summary>The output of a database step has its row counts. Its rows are stored separately.</summary>
    private async Task<SessionView> AddRowCountsAsync(SessionView view, CancellationToken cancellationToken)
    {
        var changes = view.Steps.Where(step => step is { Database.CanWrite: true, ServesStep: null }).Select(step => step.StepNumber).ToArray();
        if (changes.Length == 0)
            return view;
        var outputs = await sessions.GetShortOutputTailsAsync(view.TenantId, view.SessionId, changes, view.LastEventSeq, cancellationToken);
        return view with { Outputs = outputs };
    }
}

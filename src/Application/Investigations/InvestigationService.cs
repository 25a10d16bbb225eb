using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>A request to open or join the investigation of a ticket.</summary>
public sealed record InvestigationRequest(string Ticket, EnvironmentProfile? Profile, string? Reason, string? PageName, string? Page)
{
    /// <summary>The default Kubernetes cluster for the investigation's commands.</summary>
    public string? Cluster { get; init; }

    /// <summary>The terminal of a command that only names the ticket. Null if the author joins the investigation itself.</summary>
    public string? Terminal { get; init; }
}

/// <summary>Opens, joins and closes investigations. A ticket has at most one open investigation.</summary>
public sealed class InvestigationService(
    IInvestigationStore investigations, ISessionIdGenerator ids, ISessionReader sessions, ServiceAccountAuthorizer accounts,
    TimeProvider time, IRegistryDirectory<KubernetesCluster> clusters, RunAuthorizer access)
{
    private const int MaxUpdateAttempts = 5;
    private const int PageSize = 200;
    private const int MaxNamedRuns = 5;

    /// <summary>An implicit investigation is replaced after this time, or once it has as many commands as a draft can include.</summary>
    private static readonly TimeSpan ImplicitLifetime = TimeSpan.FromDays(1);

    /// <summary>Returns the environment in which an investigation's commands run.</summary>
    public static TargetEnvironment GetEnvironment(Investigation investigation) =>
        EnvironmentProfileCatalog.GetRules(investigation.EnvironmentProfile).Environment;

    /// <summary>Returns a refusal if the investigation is closed, or null.</summary>
    public static Refusal? RefuseIfClosed(Investigation investigation) => investigation.ClosedAt is null ? null : Refusal.Create(
        ApiError.InvestigationClosed,
        $"{investigation.ClosedBy} closed this investigation. To continue, "
            + (GeneratedTicket.IsGenerated(investigation.TicketId) ? "run a command without a ticket." : $"open a new one for {investigation.TicketId}."));

    /// <summary>Returns a refusal if the investigation is another user's implicit one, or null.</summary>
    public static Refusal? RefuseIfPersonal(Investigation investigation, Actor actor) =>
        GeneratedTicket.IsGenerated(investigation.TicketId) && investigation.OpenedBy != actor.Subject
            ? Refusal.Create(
                ApiError.Forbidden,
                $"Only {investigation.OpenedBy} can run commands in {investigation.TicketId}. To work together, open an investigation for a ticket.")
                .WithCause(new(CauseKinds.PersonalInvestigation))
            : null;

    /// <summary>Returns a refusal if a service account may not run commands under the profile, or null.</summary>
    public Refusal? CheckScope(Actor actor, EnvironmentProfile profile) =>
        accounts.CheckScope(actor, AdHocCommand.RunbookId, EnvironmentProfileCatalog.GetRules(profile).Environment);

    /// <summary>Lists the open investigations with a ticket that the actor has joined, newest first, except those of other teams.</summary>
    public async Task<List<Investigation>> ListJoinedAsync(
        Actor actor, string terminal, TargetEnvironment? environment, CancellationToken cancellationToken)
    {
        List<Investigation> joined = [];
        string? cursor = null;
        do
        {
            var page = await investigations.ListInvestigationsAsync(actor.Tenant, null, true, false, PageSize, cursor, cancellationToken);
            joined.AddRange(page.Items.Where(i => i.People.Contains(actor.Subject) && accounts.CanViewEnvironment(actor, GetEnvironment(i))));
            cursor = page.NextCursor;
        }
        while (cursor is not null);
        if (environment is not null) joined.RemoveAll(i => GetEnvironment(i) != environment);
        joined = (await MarkLapsedAsync(actor, terminal, joined, cancellationToken)).FindAll(i => i.Lapsed is null);
        var foreign = await access.FindForeignAsync(actor, joined, cancellationToken);
        return joined.FindAll(i => !foreign.ContainsKey(i.InvestigationId));
    }

    /// <summary>Sets <see cref="Investigation.Lapsed"/> for the actor's terminal.</summary>
    public async Task<List<Investigation>> MarkLapsedAsync(
        Actor actor, string terminal, IEnumerable<Investigation> listed, CancellationToken cancellationToken)
    {
        List<Investigation> marked = [];
        foreach (var investigation in listed)
        {
            var hasLapsed = investigation.ClosedAt is null
                && await ParticipantRules.HasLapsedAsync(investigation, actor, terminal, time.GetUtcNow(), sessions, cancellationToken);
            marked.Add(hasLapsed ? investigation with { Lapsed = true } : investigation);
        }

        return marked;
    }

    /// <summary>Joins the ticket's open investigation, or opens a new one.</summary>
    public async Task<EditResult<Investigation>> OpenOrJoinAsync(
        ChangeAuthor author, InvestigationRequest request, CancellationToken cancellationToken)
    {
        if (GeneratedTicket.IsGenerated(request.Ticket))
            return EditResult<Investigation>.ForInvalidField("ticket_id", GeneratedTicket.ReservedMessage);
        if (request.Cluster is { } name)
        {
            await clusters.RefreshAsync(cancellationToken);
            if (!clusters.GetItems(author.Actor.Tenant).ContainsKey(name))
                return EditResult<Investigation>.ForInvalidField("cluster", $"{name} is not in the inventory; run `cavra kube list` to see the clusters");
        }

        // If two people open one concurrently, the second attempt joins the winner's.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            if (await investigations.FindOpenByTicketAsync(author.Actor.Tenant, request.Ticket, cancellationToken) is { } open)
                return await JoinInvestigationAsync(author, open, request, cancellationToken);
            var created = await TryCreateAsync(author, request, cancellationToken);
            if (created is not null) return created;
        }

        return EditResult<Investigation>.FromRefusal(
            ApiError.Unavailable, "Another request opened or closed the investigation at the same time. Try again.");
    }

    /// <summary>Returns the investigation that records the author's commands without a ticket in an environment. Opens it if necessary.</summary>
    public async Task<EditResult<Investigation>> OpenImplicitAsync(
        ChangeAuthor author, TargetEnvironment environment, CancellationToken cancellationToken)
    {
        var request = new InvestigationRequest(
            GeneratedTicket.ForInvestigation(author.Actor.Subject, environment), EnvironmentProfileCatalog.GetAdHocProfile(environment),
            "Commands without a ticket", null, null);
        if (CheckScope(author.Actor, request.Profile!.Value) is { } outOfScope) return new(null, outOfScope);
        for (var attempt = 0; attempt < MaxUpdateAttempts; attempt++)
        {
            if (await investigations.FindOpenByTicketAsync(author.Actor.Tenant, request.Ticket, cancellationToken) is { } open)
            {
                if (RefuseIfPersonal(open.Investigation, author.Actor) is { } refusal) return new(null, refusal);
                if (!await TryRetireAsync(author, open, cancellationToken)) return new(open.Investigation);
            }

            if (await TryCreateAsync(author, request, cancellationToken) is { } created) return created;
        }

        return EditResult<Investigation>.FromRefusal(ApiError.Unavailable, "Other requests keep closing your investigation. Try again.");
    }

    /// <summary>Closes an implicit investigation that is old or full. It stays in use for as long as one of its commands is active.</summary>
    private async Task<bool> TryRetireAsync(ChangeAuthor author, StoredInvestigation open, CancellationToken cancellationToken)
    {
        if (time.GetUtcNow() - open.Investigation.OpenedAt < ImplicitLifetime && open.CommandCount < RunbookDraftWriter.MaxCommands) return false;
        var closed = await CloseInvestigationAsync(author, open, "Continued in a new investigation", cancellationToken);
        return closed.Refusal?.Code != ApiError.CommandsRunning;
    }

    /// <summary>Adds the author of a command to the participants.</summary>
    public Task AddParticipantAsync(Actor actor, string terminal, StoredInvestigation open, CancellationToken cancellationToken) =>
        UpdateWithRetryAsync(actor.Tenant, open, investigation => AddParticipant(investigation, actor, terminal), null, cancellationToken);

    /// <summary>Closes an investigation once each of its commands has ended, or was rejected before it changed anything.</summary>
    public async Task<EditResult<Investigation>> CloseInvestigationAsync(
        ChangeAuthor author, StoredInvestigation open, string outcome, CancellationToken cancellationToken)
    {
        var (actor, id) = (author.Actor, open.Investigation.InvestigationId);
        if (accounts.IsReadOnly(actor) && open.Investigation.OpenedBy != actor.Subject)
            return EditResult<Investigation>.FromRefusal(
                ApiError.AccountScope, "This service account can only read, so it can close only the investigations that it opened.");
        if (await ListActiveCommandsAsync(actor.Tenant, id, cancellationToken) is [_, ..] active)
        {
            var named = string.Join(", ", active.Take(MaxNamedRuns).Select(run => $"run {run}"));
            return EditResult<Investigation>.FromRefusal(ApiError.CommandsRunning,
                $"The investigation has {active.Count} running or waiting command(s), such as {named}. Cancel them or wait for them to finish.");
        }

        var entry = CreateAuditEntry(author, "investigation.close", open.Investigation);
        var closed = await UpdateWithRetryAsync(
            actor.Tenant, open, i => i with { ClosedBy = actor.Subject, ClosedAt = time.GetUtcNow(), Outcome = outcome }, entry, cancellationToken);
        if (closed is not null) return new(closed);

        var current = await investigations.FindByIdAsync(actor.Tenant, id, cancellationToken);
        return current is null
            ? EditResult<Investigation>.FromRefusal(ApiError.NotFound, "The investigation was not found.")
            : new(null, RefuseIfClosed(current.Investigation));
    }

    private async Task<List<SessionId>> ListActiveCommandsAsync(TenantId tenant, SessionId investigation, CancellationToken cancellationToken)
    {
        List<SessionId> active = [];
        var filter = new SessionFilter { ParentId = investigation, Limit = InvestigationRunFinder.MaxRuns, IncludeSteps = false };
        do
        {
            var page = await sessions.ListRowsAsync(tenant, filter, cancellationToken);
            var live = page.Items.Where(run => run.State is not (SessionState.Completed or SessionState.Failed or SessionState.Cancelled));
            active.AddRange(live.Where(run => !RunDescriber.IsRejectedCommand(run)).Select(run => run.SessionId));
            filter = filter with { Cursor = page.NextCursor };
        }
        while (filter.Cursor is not null);

        return active;
    }

    private async Task<EditResult<Investigation>> JoinInvestigationAsync(
        ChangeAuthor author, StoredInvestigation stored, InvestigationRequest request, CancellationToken cancellationToken)
    {
        var profile = stored.Investigation.EnvironmentProfile;
        if (CheckScope(author.Actor, profile) is { } outOfScope)
            return new(null, outOfScope);
        var foreign = await access.RefuseIfForeignAsync(author.Actor, stored.Investigation, cancellationToken);
        if (foreign is not null && (request.Page ?? request.Cluster) is not null)
            return new(null, foreign);
        if (request.Profile is not null && request.Profile != profile)
        {
            return EditResult<Investigation>.ForInvalidField(
                "environment_profile",
                $"the open investigation for {request.Ticket} uses {EnvironmentProfileCatalog.GetRules(profile).Name}; close it before you open another one");
        }

        if (ValidateCluster(author.Actor, request, profile) is { } wrongCluster)
            return wrongCluster;
        // Changing the default would silently send the other participants' commands to another cluster.
        if (request.Cluster is not null && stored.Investigation.Cluster is { } current && current != request.Cluster)
        {
            return EditResult<Investigation>.ForInvalidField(
                "cluster", $"the open investigation for {request.Ticket} uses the cluster {current}; to use {request.Cluster}, specify it with each command");
        }

        Investigation ApplyJoin(Investigation before) => AddParticipant(before, author.Actor, request.Terminal) with
        {
            Cluster = before.Cluster ?? request.Cluster,
            Page = request.Page ?? before.Page,
            PageName = request.Page is null ? before.PageName : request.PageName,
        };
        var isRenewal = request.Terminal is not null && stored.Investigation.People.Contains(author.Actor.Subject);
        var entry = isRenewal ? null : CreateAuditEntry(author, "investigation.join", stored.Investigation);
        var joined = await UpdateWithRetryAsync(author.Actor.Tenant, stored, ApplyJoin, entry, cancellationToken) ?? stored.Investigation;
        return new(foreign is null ? joined : joined.WithoutNotes());
    }

    /// <summary>Creates an investigation. Returns null if a concurrent request opened one first.</summary>
    private async Task<EditResult<Investigation>?> TryCreateAsync(
        ChangeAuthor author, InvestigationRequest request, CancellationToken cancellationToken)
    {
        var clusterProfile = FindCluster(author.Actor, request) is { } cluster
            ? EnvironmentProfileCatalog.GetAdHocProfile(cluster.Environment)
            : (EnvironmentProfile?)null;
        if ((request.Profile ?? clusterProfile) is not { } profile)
            return new(null, FieldRefusalFactory.Create("environment_profile", "is required because no investigation of this ticket is open")
                .WithCause(new(CauseKinds.NoOpenInvestigation)));
        var outOfScope = CheckScope(author.Actor, profile);
        if (outOfScope is not null) return new(null, outOfScope);
        if (ValidateCluster(author.Actor, request, profile) is { } wrongCluster) return wrongCluster;

        var created = new Investigation
        {
            InvestigationId = await ids.GetNextIdAsync(cancellationToken),
            TicketId = request.Ticket,
            EnvironmentProfile = profile,
            Cluster = request.Cluster,
            Reason = request.Reason,
            OpenedBy = author.Actor.Subject,
            OpenedAt = time.GetUtcNow(),
            People = [author.Actor.Subject],
            Visits = request.Terminal is null ? [] : [new(author.Actor.Subject, request.Terminal, time.GetUtcNow())],
            PageName = request.PageName,
            Page = request.Page,
        };
        return await investigations.TryAddAsync(created, CreateAuditEntry(author, "investigation.open", created))
            ? new(created) { IsNew = true }
            : null;
    }

    private KubernetesCluster? FindCluster(Actor actor, InvestigationRequest request) =>
        request.Cluster is { } name ? clusters.GetItems(actor.Tenant).GetValueOrDefault(name) : null;

    private EditResult<Investigation>? ValidateCluster(Actor actor, InvestigationRequest request, EnvironmentProfile profile) =>
        FindCluster(actor, request) is { } cluster && EnvironmentProfileCatalog.GetRules(profile) is var rules
        && rules.Environment != cluster.Environment
            ? EditResult<Investigation>.ForInvalidField(
                "cluster", $"{cluster.Name} belongs to {cluster.Environment.ToWireName()}, but the investigation uses the environment profile {rules.Name}")
            : null;

    /// <summary>Applies a change, and retries after a concurrent update. Returns null if the investigation was closed meanwhile.</summary>
    private async Task<Investigation?> UpdateWithRetryAsync(
        TenantId tenant, StoredInvestigation stored, Func<Investigation, Investigation> change, AuditEntry? audit,
        CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxUpdateAttempts; attempt++)
        {
            var changed = change(stored.Investigation);
            if (changed == stored.Investigation) return changed;
            if (await investigations.TryUpdateAsync(tenant, stored with { Investigation = changed }, audit)) return changed;
            if (await investigations.FindByIdAsync(tenant, changed.InvestigationId, cancellationToken) is not { Investigation.ClosedAt: null } newer)
                return null;
            stored = newer;
        }

        throw new StoreUnavailableException("Other requests are changing the investigation at the same time. Try again.");
    }

    private Investigation AddParticipant(Investigation investigation, Actor actor, string? terminal) =>
        ParticipantRules.Add(investigation, actor.Subject, terminal, time.GetUtcNow());

    private AuditEntry CreateAuditEntry(ChangeAuthor author, string action, Investigation investigation) =>
        author.CreateAuditEntry(time.GetUtcNow(), action, $"investigation:{investigation.InvestigationId}", investigation.TicketId);
}

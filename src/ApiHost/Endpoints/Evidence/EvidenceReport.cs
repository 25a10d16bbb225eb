using Cavra.Actors.ApiHost.Endpoints.Audit;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>A run in an auditor's report: who asked, who approved what, what ran and how it ended; and whether its record holds.</summary>
internal sealed record EvidenceRun(SessionView Session, ChainView Chain);

/// <summary><c>GET /api/v1/evidence</c>: the runs of a time with their chains checked; and all their bundles in one file.</summary>
internal sealed class EvidenceReport(
    ISessionReader sessions, IEvidenceReader evidence, ChainRoute chains, EvidenceExport export, EvidenceKey key, AccountLimits accounts,
    IBreakGlassReader breakGlasses, IPolicyProposals policies,
    TimeProvider time)
{
    /// <summary>Most runs of one archive: as many as are counted before it begins.</summary>
    public const int MostRuns = 10_000;

    private const int PageRuns = 100;

    // It is confirmed and over within this time.
    private static readonly TimeSpan BeforeUse = TimeSpan.FromDays(1);

    private static readonly string[] Columns =
    [
        "session",
        "ticket",
        "runbook",
        "version",
        "environment",
        "requested_by",
        "requested_at",
        "ended_at",
        "state",
        "approved_by",
        "record",
        "file",
    ];

    private static readonly ImmutableArray<Field> Range =
    [
        new("since", "Requested not earlier than this", true), new("until", "Requested earlier than this"),
        new("environment", "Only this environment", Schema: Field.OneOf(WireNames<TargetEnvironment>.All)),
    ];

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/evidence").WithMetadata(Access.Evidence);
        group.Get("", List, new RouteDoc("Runs of a time, newest first, each with its chain of events checked")
        {
            Answer = typeof(Page<EvidenceRun>),
            Query = [.. Range, .. Field.Page],
        });
        group.Get("/archive", Archive, new RouteDoc($"The bundles of all runs of a time in one file, with a table and a signed list of them; at most {MostRuns:N0}")
        {
            AnswerType = "application/zip",
            Query = Range,
        });
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var filter = Filter(query) with { Limit = query.Limit, Cursor = query.Cursor };
        if (!await query.IsGood()) return;
        var actor = Caller.Of(context).Actor;
        var tenant = actor.Tenant;
        await Paging.Answer(context, async () =>
        {
            var page = await sessions.List(tenant, filter, context.RequestAborted);
            var runs = ImmutableArray.CreateBuilder<EvidenceRun>(page.Items.Length);
            foreach (var session in page.Items.Where(s => accounts.Sees(actor, s.Environment)))
            {
                if (await evidence.Head(tenant, session.SessionId, context.RequestAborted) is { } head)
                    runs.Add(new(await WithEmergency(session, context.RequestAborted), await chains.Check(head, context.RequestAborted)));
            }

            return new Page<EvidenceRun>(runs.ToImmutable(), page.NextCursor);
        });
    }

    private async Task Archive(HttpContext context)
    {
        var query = new Query(context);
        var now = time.GetUtcNow();
        var filter = Filter(query);
        if (!await query.IsGood()) return;
        // The list of those that belong is signed: an account has all of them or none.
        var asked = filter.Environment is { } one ? [one] : Enum.GetValues<TargetEnvironment>();
        if (asked.Select(e => accounts.Scope(Caller.Of(context).Actor, null, e)).FirstOrDefault(r => r is not null) is { } outside)
        {
            await ProblemAnswer.Write(context, outside);
            return;
        }

        // A run that begins meanwhile is none of these, so the list of those that belong has an end.
        filter = filter with { Until = filter.Until is { } until && until < now ? until : now };
        var counts = await sessions.Counts(Caller.Of(context).Actor.Tenant, filter, context.RequestAborted);
        if (!counts.Complete || counts.Items.Sum(c => c.Count) > MostRuns)
        {
            await ProblemAnswer.Invalid(context, "since", $"leads to {MostRuns:N0} runs or more, too many for one archive: choose a shorter time or an environment");
            return;
        }

        await Pack(context, filter, now, "cavra-evidence.zip", manifest => manifest);
    }

    /// <summary>Answers with the bundles of all runs that pass a filter, which has both ends of its time.</summary>
    /// <param name="complete">Adds what else is to be signed.</param>
    public async Task Pack(
        HttpContext context, SessionFilter filter, DateTimeOffset now, string name, Func<ArchiveManifest, ArchiveManifest> complete)
    {
        context.Response.ContentType = "application/zip";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"{name}\"";
        try
        {
            await using var archive = await SignedZip.Begin(context.Response.Body, now, context.RequestAborted, isOfBundles: true);
            var runs = await Fill(context, archive, filter with { Limit = PageRuns });
            var actor = Caller.ActorOf(context);
            var manifest = new ArchiveManifest
            {
                Format = ArchiveManifest.CurrentFormat,
                TenantId = actor.Tenant.Value,
                CreatedAt = now,
                CreatedBy = actor.Subject,
                Kid = key.KeyId,
                Since = filter.Since!.Value,
                Until = filter.Until!.Value,
                Environment = filter.Environment is { } environment ? WireNames<TargetEnvironment>.Name(environment) : null,
                Runs = runs,
                Members = [],
            };
            await archive.Seal(members => (complete(manifest) with { Members = members }).ToBytes(), key, context.RequestAborted);
        }
        catch (Exception e) when (e is StoreUnavailableException or IOException)
        {
            // Bytes may have left already: the client must not take what it has for a whole file.
            if (!context.Response.HasStarted) throw;
            context.Abort();
        }
    }

    private async Task<ImmutableArray<ArchivedRun>> Fill(HttpContext context, SignedZip archive, SessionFilter filter)
    {
        var runs = ImmutableArray.CreateBuilder<ArchivedRun>();
        var tenant = Caller.Of(context).Actor.Tenant;
        var table = new StringBuilder(Csv.Mark);
        Csv.Row(table, Columns);
        do
        {
            var page = await sessions.List(tenant, filter, context.RequestAborted);
            foreach (var session in page.Items)
            {
                if (await evidence.Head(tenant, session.SessionId, context.RequestAborted) is not { } head) continue;
                var bundle = await export.Add(context, archive, head);
                runs.Add(new(session.SessionId.Value, bundle.File));
                Describe(table, await WithEmergency(session, context.RequestAborted), bundle);
            }

            filter = filter with { Cursor = page.NextCursor };
        }
        while (filter.Cursor is not null);
        await archive.Add(MemberNames.BreakGlasses, await BreakGlasses(tenant, filter, context.RequestAborted), context.RequestAborted);
        await archive.Add(MemberNames.Policies, await Policies(tenant, filter, context.RequestAborted), context.RequestAborted);
        await archive.Add(MemberNames.Runs, Encoding.UTF8.GetBytes(table.ToString()), context.RequestAborted);
        return runs.ToImmutable();
    }

    /// <summary>The break-glasses that runs of the time may have used: one is in force for hours at the most.</summary>
    private async Task<byte[]> BreakGlasses(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var items = ImmutableArray.CreateBuilder<BreakGlassItem>();
        for (string? cursor = null; ;)
        {
            var page = await breakGlasses.List(tenant, PageRuns, cursor, cancellationToken);
            items.AddRange(page.Items.Where(b => b.RequestedAt < filter.Until && b.RequestedAt >= filter.Since - BeforeUse));
            cursor = page.NextCursor;
            if (cursor is null || page.Items[^1].RequestedAt < filter.Since - BeforeUse) break;
        }

        return JsonSerializer.SerializeToUtf8Bytes(items.ToImmutable(), WireJson.Options);
    }

    /// <summary>The policies that were accepted within the time, and the one that was in force when it began, with their texts.</summary>
    private async Task<byte[]> Policies(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var items = ImmutableArray.CreateBuilder<PolicyProposal>();
        for (string? cursor = null; ;)
        {
            var page = await policies.List(tenant, ProposalState.Accepted, PageRuns, cursor, cancellationToken);
            items.AddRange(page.Items.Where(p => p.DecidedAt < filter.Until));
            cursor = page.NextCursor;
            if (cursor is null) break;
        }

        var texts = ImmutableArray.CreateBuilder<PolicyProposal>();
        foreach (var item in items.OrderByDescending(p => p.DecidedAt))
        {
            texts.Add(await policies.Find(tenant, item.ProposalId, cancellationToken) ?? item);
            if (item.DecidedAt < filter.Since) break;
        }

        return JsonSerializer.SerializeToUtf8Bytes(texts.ToImmutable(), WireJson.Options);
    }

    /// <summary>Lists do not know of a change that somebody made alone, and it has no approval that would tell.</summary>
    private async Task<SessionView> WithEmergency(SessionView session, CancellationToken cancellationToken) =>
        await breakGlasses.Find(session.TenantId, VoteRight.AloneIn(session.SessionId), cancellationToken) is { } alone
            ? session with { BreakGlass = alone.BreakGlassId }
            : session;

    private static void Describe(StringBuilder table, SessionView session, ExportedBundle bundle) => Csv.Row(
        table,
        $"{session.SessionId}",
        session.TicketId,
        session.RunbookId,
        $"{session.RunbookVersion}",
        WireNames<TargetEnvironment>.Name(session.Environment),
        session.RequestedBy,
        WireTime.Text(session.CreatedAt),
        session.CompletedAt is { } ended ? WireTime.Text(ended) : "",
        WireNames<SessionState>.Name(session.State),
        Approvers(session),
        bundle.Break is { } broken ? $"broken at event {broken.EventId}: {broken.Reason}" : "intact",
        bundle.File
    );

    private static string Approvers(SessionView session)
    {
        var votes = session.Approvals.SelectMany(a => a.Votes.Where(v => v.Approved).Select(v => Voter(a.Quorum, v)));
        return string.Join("; ", votes.Prepend(VoteRight.NobodyAsked(session.BreakGlass)).OfType<string>().Distinct());
    }

    // The role of a schedule says already who was on call.
    private static string Voter(string quorum, ApprovalVote vote) =>
        $"{vote.By} ({vote.Role}){(OnCallRole.Is(vote.Role) ? "" : VoteRight.Of(quorum, vote.BreakGlass, vote.Held))}";

    private static SessionFilter Filter(Query query)
    {
        var since = query.Moment("since");
        if (since is null) query.Fail<string>("since", "is required: a time such as 2026-01-31T12:00:00Z");
        return new() { Since = since, Until = query.Moment("until"), Environment = query.OneOf<TargetEnvironment>("environment") };
    }
}

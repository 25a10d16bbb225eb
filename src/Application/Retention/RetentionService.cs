using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Retention;

/// <summary>Reports retention status and manages legal holds.</summary>
public sealed class RetentionService(IRetentionStore store, IEvidenceReader evidence, RetentionRules rules, TimeProvider time)
{
    /// <summary>The limit for each count in a plan.</summary>
    public const int MaxCounted = 100_000;

    private const int MaxListed = 10;

    /// <summary>Returns a hold's id, such as <c>run:7</c>.</summary>
    public static string GetHoldId(RetentionHold hold) => $"{WireNames<HoldKind>.GetName(hold.Kind)}:{hold.Subject}";

    /// <summary>Returns the rules, the number of holds and the last sweep.</summary>
    public async Task<RetentionStatusView> GetStatusAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var views = Enum.GetValues<TargetEnvironment>()
            .Select(e => new RetentionRuleView(e, GetRetentionDays(rules.Output, e), GetRetentionDays(rules.Events, e)));
        var holds = await store.ListLegalHoldsAsync(tenant, cancellationToken);
        return new(rules.IsEnabled, [.. views], holds.Length, await store.GetLastSweepAsync(tenant, cancellationToken));
    }

    /// <summary>Counts what the next sweep would remove in each environment.</summary>
    public async Task<ImmutableArray<RetentionPlanView>> PlanSweepAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var plans = ImmutableArray.CreateBuilder<RetentionPlanView>();
        foreach (var environment in Enum.GetValues<TargetEnvironment>())
        {
            if (rules.GetArchiveDelay(environment) is { } archiveAfter)
                plans.Add(await PlanEnvironmentAsync(tenant, environment, archiveAfter, cancellationToken));
        }

        return plans.ToImmutable();
    }

    /// <summary>Places a legal hold on a run, or on a ticket if <paramref name="sessionId"/> is null.</summary>
    public async Task<EditResult<RetentionHold>> PlaceHoldAsync(
        ChangeAuthor author, int? sessionId, string? ticket, string reason, CancellationToken cancellationToken)
    {
        // A ticket can be held before its first run. An unknown run number is a mistake, and must not look like a hold.
        if (sessionId is not null && await evidence.GetEvidenceHeadAsync(author.Actor.Tenant, new(sessionId.Value), cancellationToken) is null)
            return EditResult<RetentionHold>.FromRefusal(ApiError.NotFound, $"Run {sessionId} was not found.");

        var now = time.GetUtcNow();
        var (kind, subject) = sessionId is { } number ? (HoldKind.Run, number.ToString(CultureInfo.InvariantCulture)) : (HoldKind.Ticket, ticket!);
        var hold = new RetentionHold(kind, subject, reason, author.Actor.Subject, now);
        return await store.TryPlaceLegalHoldAsync(hold, author.CreateAuditEntry(now, "retention.hold", GetHoldId(hold), reason))
            ? new(hold) { IsNew = true }
            : EditResult<RetentionHold>.FromRefusal(ApiError.AlreadyHeld, $"There is already a legal hold on {GetHoldId(hold)}.");
    }

    /// <summary>Lifts a legal hold.</summary>
    public async Task<EditResult<RetentionHold>> LiftHoldAsync(ChangeAuthor author, string id, CancellationToken cancellationToken)
    {
        var hold = (await store.ListLegalHoldsAsync(author.Actor.Tenant, cancellationToken)).FirstOrDefault(h => GetHoldId(h) == id);
        var isLifted = hold is not null
            && await store.TryLiftLegalHoldAsync(
                hold.Kind, hold.Subject, author.CreateAuditEntry(time.GetUtcNow(), "retention.lift", id, hold.Reason));
        return isLifted ? new(hold) : EditResult<RetentionHold>.FromRefusal(ApiError.NotFound, "The legal hold was not found.");
    }

    private async Task<RetentionPlanView> PlanEnvironmentAsync(
        TenantId tenant, TargetEnvironment environment, TimeSpan archiveAfter, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var oldest = await store.ListDueSessionsAsync(tenant, environment, null, now - archiveAfter, null, MaxListed, cancellationToken);
        // Runs that are not archived yet (stage null) count too: the same sweep archives them and then removes their data.
        return new(
            environment,
            await store.CountDueSessionsAsync(tenant, environment, null, now - archiveAfter, MaxCounted, cancellationToken),
            await CountDueAsync(rules.Output, null, RetentionStage.Archived),
            await CountDueAsync(rules.Events, null, RetentionStage.Archived, RetentionStage.OutputRemoved, RetentionStage.RemovingEvents),
            oldest);

        async Task<int> CountDueAsync(ImmutableSortedDictionary<TargetEnvironment, TimeSpan> ages, params RetentionStage?[] stages)
        {
            if (!ages.TryGetValue(environment, out var age))
                return 0;
            var count = 0;
            foreach (var stage in stages)
                count += await store.CountDueSessionsAsync(tenant, environment, stage, now - age, MaxCounted, cancellationToken);
            return Math.Min(count, MaxCounted);
        }
    }

    private static int? GetRetentionDays(ImmutableSortedDictionary<TargetEnvironment, TimeSpan> ages, TargetEnvironment environment) =>
        ages.TryGetValue(environment, out var age) ? (int)age.TotalDays : null;
}

using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.People;

/// <summary>Cancels the runs of removed requesters that have not begun to make changes, including delayed runs and requests for grants.</summary>
public sealed class RunWithdrawer(IActiveRunReader runs, IRemovedSubjects removals, IGrainFactory grains)
{
    public async Task<Revocation> WithdrawAsync(ChangeAuthor author, CancellationToken cancellationToken)
    {
        var active = await runs.ListAsync(cancellationToken);

        // The cache must be newer than the runs, or a new service account would look deleted.
        await removals.RefreshAsync(cancellationToken);
        List<string> withdrawn = [];
        List<long> continuing = [];
        foreach (var run in active.Where(run => run.Tenant == author.Actor.Tenant))
        {
            if (removals.DescribeRemoval(run.Tenant, run.RequestedBy, run.RequestedByOwner) is not { } removal) continue;
            var command = new CancelSession(WithdrawalRules.FormatReason(removal))
            {
                IsWithdrawal = true,
                Actor = author.Actor,
                TraceId = author.TraceId,
                WantsBriefReply = true,
            };
            var reply = await grains.GetGrain<IExecutionSession>(run.Id.Value).ExecuteCommandAsync(command);
            if (reply is not { Refusal: null, View: { } view }) continue;
            if (view.CompletedAt is null) continuing.Add(run.Id.Value);
            else withdrawn.Add($"run {run.Id} of {run.RequestedBy}");
        }

        return new([.. withdrawn], [.. continuing]);
    }
}

using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.People;

/// <summary>Lists what each person can do on a run, and what they lack.</summary>
public sealed class RunPeopleLister(ISubjectDirectory directory, IApprovalReader approvals, RunAuthorizer access)
{
    public static bool IsPerson(Subject subject) =>
        subject.Owner is null && !subject.Name.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal);

    public async Task<RunPeople> ListAsync(SessionView run, CancellationToken cancellationToken)
    {
        var approval = await FindOpenApprovalAsync(run, cancellationToken);
        var permissions = await access.LoadAsync(run.TenantId, [run.SessionId], cancellationToken);
        var people = directory.GetSubjects(run.TenantId).Where(IsPerson).OrderBy(person => person.Name, StringComparer.Ordinal);
        return new([.. people.Take(RunPeople.MaxItems).Select(person => Describe(person, run, permissions, approval))]);
    }

    private async Task<OpenApprovalAdapter?> FindOpenApprovalAsync(SessionView run, CancellationToken cancellationToken)
    {
        if (run.Approvals.LastOrDefault(approval => approval.State.IsOpen()) is not { } open) return null;
        var tasks = await approvals.ListBySessionAsync(run.TenantId, run.SessionId, cancellationToken);
        var suppliers = tasks.FirstOrDefault(task => task.ApprovalId == open.ApprovalId)?.ValuesSuppliedBy ?? [];
        var requester = directory.GetSubjects(run.TenantId).FirstOrDefault(subject => subject.Name == run.RequestedBy);
        return new(open, run.RequestedBy, requester?.Owner, suppliers);
    }

    private static RunPerson Describe(Subject subject, SessionView run, RunPermissions permissions, OpenApprovalAdapter? approval)
    {
        var actor = new Actor { Subject = subject.Name, Tenant = run.TenantId, Roles = subject.Roles, Owner = subject.Owner };
        var controlNeed = actor.HasRole(Roles.Operator) ? DescribeMissingGroup(permissions.CheckControl(actor, run.SessionId)) : "the operator role";
        var decisionNeed = approval is null ? null : DescribeDecisionNeed(actor, approval, permissions.CheckApproval(actor, run.SessionId));
        List<string> lacks = [];
        if (controlNeed is not null) lacks.Add("to control the run: " + controlNeed);
        if (decisionNeed is not null) lacks.Add("to decide: " + decisionNeed);
        return new()
        {
            Name = subject.Name,
            NeedsToDecide = decisionNeed,
            MaySteer = controlNeed is null,
            MayDecide = approval is null ? null : decisionNeed is null,
            Lacks = [.. lacks],
        };
    }

    private static string? DescribeDecisionNeed(Actor actor, OpenApprovalAdapter approval, Refusal? teamRefusal) =>
        ApprovalEligibilityEvaluator.GetVoteError(approval, actor) is { } obstacle
            ? DescribeApprovalObstacle(obstacle, approval, actor.Subject)
            : DescribeMissingGroup(teamRefusal);

    private static string? DescribeMissingGroup(Refusal? refusal) => refusal switch
    {
        null => null,
        { Cause.Names: [_, ..] groups } => "membership in " + string.Join(" or ", groups),
        _ => "an access entry",
    };

    private static string DescribeApprovalObstacle(string obstacle, OpenApprovalAdapter approval, string person) => obstacle switch
    {
        _ when obstacle == ApiError.Forbidden => "the approver role",
        _ when obstacle == ApiError.SelfApproval && ApprovalEligibilityEvaluator.HasSuppliedValue(approval, person) =>
            "a different person (users cannot approve a step that depends on their own answer or value, or that they revived)",
        _ when obstacle == ApiError.SelfApproval => "a different person (requesters cannot approve their own runs)",
        _ when obstacle == ApiError.AlreadyVoted => "not possible (this user has already voted)",
        _ => $"one of the required roles or groups: {approval.Quorum}",
    };

    /// <summary>Adapts a session's open approval to <see cref="IApproval"/>, so that the vote eligibility rules can evaluate it.</summary>
    private sealed record OpenApprovalAdapter(
        ApprovalView View, string RequestedBy, string? RequestedByOwner, ImmutableArray<string> ValuesSuppliedBy)
        : IApproval
    {
        public ApprovalState State => View.State;

        public string Quorum => View.Quorum;

        public ImmutableArray<ApprovalVote> Votes => View.Votes;
    }
}

/// <summary>All known users and the actions that each can take on the run, sorted by name.</summary>
public sealed record RunPeople(ImmutableArray<RunPerson> Items)
{
    /// <summary>The maximum number of users in a response.</summary>
    public const int MaxItems = 1000;
}

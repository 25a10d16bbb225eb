using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Approvals;

/// <summary>Answers who can decide on a run, a proposal or a review. Disabled people and unredeemed invitations decide nothing.</summary>
public sealed class DeciderDirectory(
    ISubjectDirectory subjects, IRegistryDirectory<BuiltInUser> users, SinglePersonMode singlePerson,
    IRemovedSubjects removals)
{
    /// <inheritdoc cref="ISubjectDirectory.IsComplete"/>
    public bool IsComplete => subjects.IsComplete;

    /// <inheritdoc cref="SinglePersonMode.FindOwnerAsync"/>
    public ValueTask<string?> FindSoleOwnerAsync(TenantId tenant) => singlePerson.FindOwnerAsync(tenant);

    public ImmutableArray<string> ListPeople(TenantId tenant, string role) =>
        [.. subjects.GetSubjects(tenant).Where(subject => subject.Roles.Contains(role)).Select(subject => subject.Person).Distinct()];

    /// <summary>Returns false only if it is certain that nobody but the excluded people has the role.</summary>
    public bool HasOther(TenantId tenant, string role, params IEnumerable<string?> excluded) =>
        !IsComplete || ListPeople(tenant, role).Except(excluded, StringComparer.Ordinal).Any();

    /// <summary>Returns the tenant's two approvers if they could be a team of two, or none. A confirmation needs a built-in account.</summary>
    public ImmutableArray<BuiltInUser> FindPair(TenantId tenant)
    {
        if (!IsComplete || ListPeople(tenant, Roles.Approver) is not [var first, var second]) return [];
        return users.Find(tenant, first) is { } one && users.Find(tenant, second) is { } other ? [one, other] : [];
    }

    public bool IsTeamOfTwo(TenantId tenant) => FindPair(tenant) is [{ TeamOfTwo: true }, { TeamOfTwo: true }];

    /// <summary>Returns whether a vote on an open request is no longer valid.</summary>
    public bool IsWithdrawn(TenantId tenant, ApprovalVote vote) =>
        removals.DescribeRemoval(tenant, vote.By, vote.Owner) is not null || (vote.Basis == VoteBasis.TeamOfTwo && !IsTeamOfTwo(tenant));

    /// <summary>Returns why nobody could accept the person's proposal, or null.</summary>
    public async ValueTask<string?> DescribeMissingAdminAsync(TenantId tenant, string? proposer)
    {
        if (HasOther(tenant, Roles.Admin, proposer) || await FindSoleOwnerAsync(tenant) is not null) return null;
        return DescribeInvited(tenant, Roles.Admin)
            ?? "No other admin can sign in. To add one, run `sudo cavra user recover NAME --admin --keep-sign-in` on the server.";
    }

    /// <summary>Says how the tenant gets more approvals without a new person, or returns null.</summary>
    public string? SuggestApprovers(TenantId tenant) => FindPair(tenant) is [var one, _] && !IsTeamOfTwo(tenant)
        ? $"To let the requester's confirmation be one of two approvals, run `cavra user edit {ShellQuoting.Quote(one.Name)} --team-of-two`."
        : DescribeInvited(tenant, Roles.Approver);

    private string? DescribeInvited(TenantId tenant, string role) => users.GetItems(tenant).Values
        .Where(user => user.State == UserState.Invited && user.Roles.Contains(role))
        .Select(user => $"{user.Name} has yet to open their invitation.")
        .FirstOrDefault();
}

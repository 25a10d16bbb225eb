using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.SinglePerson;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.SinglePerson;

/// <summary>Answers the decision of a sole owner, or of the requester in a team of two, with a link to confirm it.</summary>
internal sealed class ConfirmationLinkService(
    SinglePersonMode mode, TeamOfTwoRule pair, IConfirmationStore store, ApiSettings settings, WallClock clock)
{
    public const string PathPrefix = "/auth/confirm/";
    private const int LifetimeMinutes = 15;
    private const int IdLength = 32;

    /// <summary>
    /// Returns the outcome of the owner's vote, or null for anyone else's. Approving another user's request needs a confirmation too,
    /// because the owner's saved token can create that user.
    /// </summary>
    public async ValueTask<EditResult<DecideStep>?> InterceptVoteAsync(DecideStep vote, SessionView run)
    {
        var isConfirmation = vote.Approved && await pair.CanConfirmAsync(vote.Actor, run.SessionId);
        if (!isConfirmation && !await mode.IsOwnerAsync(vote.Actor)) return null;
        if (!vote.Approved) return new(vote with { Basis = VoteBasis.SelfApproved });
        if (ApprovalConfirmationHandler.CreateConfirmation(vote, run) is { } confirmation) return new(null, await CreateLinkAsync(confirmation));
        return run.State == SessionState.WaitingForApproval
            ? EditResult<DecideStep>.FromRefusal(ApiError.DigestMismatch, "The request has changed since you viewed it. Review it again.")
            : EditResult<DecideStep>.FromRefusal(ApiError.NotAwaitingApproval, "The run has no pending approval.");
    }

    /// <summary>Returns the refusal with the link, or null if the acceptance needs no confirmation.</summary>
    public async ValueTask<Refusal?> InterceptAcceptanceAsync<T>(TenantId tenant, T stored, string? notes)
        where T : Proposal
    {
        if (stored.State != ProposalState.Open || !await mode.IsActiveAsync(tenant)) return null;
        return await CreateLinkAsync(ProposalConfirmationHandler<T>.CreateConfirmation(tenant, stored) with { Notes = notes });
    }

    /// <summary>Returns a link's confirmation if it is valid and the user can still confirm it.</summary>
    public async Task<Confirmation?> FindAsync(string id, Actor user)
    {
        var confirmation = await store.FindAsync(ComputeKey(id), clock.Time.GetUtcNow());
        if (confirmation is null || confirmation.Tenant != user.Tenant) return null;
        if (await mode.IsOwnerAsync(user)) return confirmation;
        return ApprovalConfirmationHandler.FindRun(confirmation) is { } run && await pair.CanConfirmAsync(user, run) ? confirmation : null;
    }

    public Task<bool> TryUseAsync(string id) => store.TryRemoveAsync(ComputeKey(id));

    private static string ComputeKey(string id) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    private async Task<Refusal> CreateLinkAsync(Confirmation confirmation)
    {
        var id = RandomNumberGenerator.GetHexString(IdLength, lowercase: true);
        var now = clock.Time.GetUtcNow();
        await store.AddAsync(ComputeKey(id), confirmation, now, now.AddMinutes(LifetimeMinutes));
        var url = settings.PublicUrl + PathPrefix + id;
        return Refusal.Create(ApiError.ConfirmationRequired, $"Sign in at {url} within {LifetimeMinutes} minutes to confirm this.")
            .WithExtra("confirmation_url", url);
    }
}

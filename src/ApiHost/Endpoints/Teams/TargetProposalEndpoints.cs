using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Teams;

/// <summary>Handles the proposals that inventory edits and imports create when they would widen access.</summary>
internal sealed class TargetProposalEndpoints(IProposalStore<TargetProposal> store, TargetProposalService service)
    : ProposalEndpointsBase<TargetProposal>(store, service)
{
    protected override string DecisionSchemaName => "TargetDecisionNotes";

    protected override string DecisionExample => """{"notes":"the host moves to the web team"}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/target-proposals").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        MapReadEndpoints(group, "List inventory changes that widen access, newest first", "Get an inventory change that widens access");
        ApiError[] codes = [ApiError.SelfConfirm, ApiError.PolicyChanged, ApiError.VersionConflict];
        MapDecisionEndpoint(group, ProposalState.Accepted, "Accept another admin's inventory change and save it", codes)
            .RequireAuthorization(AccessPolicies.HumanAdmin);
        MapDecisionEndpoint(group, ProposalState.Declined, "Decline or withdraw an inventory change").RequireAuthorization(AccessPolicies.Admin);
    }
}

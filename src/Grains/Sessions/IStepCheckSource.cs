using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Supplies the policy and inventory that a plan is compared with before each step.</summary>
internal interface IStepCheckSource
{
    /// <summary>Returns the context with the tenant's active policy and current inventory.</summary>
    DecisionContext AddToContext(DecisionContext context, TenantId tenant);

    /// <summary>
    /// Refreshes the caches before a command that lets a run continue, so that a freeze applies to the very next vote and a new plan is not
    /// compared with an older inventory. Returns false if the database cannot be read.
    /// </summary>
    ValueTask<bool> TryCatchUpAsync(SessionCommand command);
}

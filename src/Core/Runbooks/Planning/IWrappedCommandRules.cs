using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>Optional rules of a kind of target whose drop-in needs more from a step than its output.</summary>
internal interface IWrappedCommandRules
{
    PlannedStep MarkWrapped(PlannedStep step);
}

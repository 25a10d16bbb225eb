using Cavra.Actors.Access;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Targets;

/// <summary>Saves the accepted proposals for one kind of target.</summary>
public interface ITargetProposalEditor
{
    /// <inheritdoc cref="IInventoryTarget.Kind"/>
    string Kind { get; }

    /// <summary>Saves the targets of a proposal that a second admin accepts, unless one of them has changed since.</summary>
    Task<Refusal?> ApplyProposalAsync(TargetProposal proposal, ChangeAuthor author);
}

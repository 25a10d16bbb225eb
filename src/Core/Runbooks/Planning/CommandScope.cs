using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>What a kind of target knows while typed commands have yet to become steps.</summary>
public sealed record CommandScope(TargetInventory Inventory)
{
    public AdHocCommand Arrange(AdHocCommand request) =>
        TargetKinds.ListAll<ITypedCommandRules>().Aggregate(request, (arranged, rules) => rules.Arrange(arranged, this));
}

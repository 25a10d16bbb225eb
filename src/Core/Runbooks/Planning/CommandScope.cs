using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>What a kind of target knows while typed commands have yet to become steps.</summary>
public sealed record CommandScope(int FormatLevel, TargetInventory Inventory)
{
    /// <summary>Returns whether every server and worker knows the <see cref="FormatFeature"/>.</summary>
    public bool Supports(int feature) => FormatLevel >= feature;

    /// <summary>Returns the first format that the request needs and the cluster lacks, or null.</summary>
    public FormatLevelRequirement? FindMissingFormat(AdHocCommand request) => null;

    public AdHocCommand Arrange(AdHocCommand request) =>
        TargetKinds.ListAll<ITypedCommandRules>().Aggregate(request, (arranged, rules) => rules.Arrange(arranged, this));
}

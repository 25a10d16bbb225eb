using Cavra.Actors.Databases;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.ReversibleChanges;

/// <summary>What a <see cref="ChangeKind"/> knows while typed commands have yet to become steps.</summary>
public sealed record CommandScope(int FormatLevel, IReadOnlyDictionary<string, InventoryDatabase> Databases)
{
    /// <summary>Returns whether every server and worker knows the <see cref="FormatFeature"/>.</summary>
    public bool Supports(int feature) => FormatLevel >= feature;

    /// <summary>Returns the first format that the request needs and the cluster lacks, or null.</summary>
    public FormatLevelRequirement? FindMissingFormat(AdHocCommand request) => request.GetAllCommands()
        .SelectMany(command => ChangeKindRegistry.All.Select(kind => kind.GetRequiredFormat(command)))
        .Where(required => required.Level > FormatLevel)
        .Cast<FormatLevelRequirement?>()
        .FirstOrDefault();

    public AdHocCommand Arrange(AdHocCommand request) =>
        ChangeKindRegistry.All.Aggregate(request, (arranged, kind) => kind.ArrangeCommands(arranged, this));
}

using Cavra.Actors.Policy.Requirements;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>Which changes one person may make alone while they are on call. Without any, nobody may.</summary>
internal sealed record Emergency
{
    /// <summary>Its name in the file.</summary>
    public required string Id { get; init; }

    /// <summary>The schedule that has the person on call.</summary>
    public required string OnCall { get; init; }

    /// <summary>Which steps it covers. It must cover every step that changes something.</summary>
    public required RequirementCondition When { get; init; }

    /// <summary>On how many hosts at most.</summary>
    public required int Hosts { get; init; }

    /// <summary>Its line in the file.</summary>
    public required int Line { get; init; }
}

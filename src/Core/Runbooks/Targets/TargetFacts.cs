using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Describes a step's target in the input of an external policy engine.</summary>
/// <param name="Property">The property of the input that holds the description.</param>
/// <param name="Details">The kind's own facts. Each value is a string, a boolean or a sequence of strings.</param>
public sealed record TargetFacts(string Property, StepTarget Target, ImmutableArray<(string Name, object Value)> Details);

using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>What a plan assumes about a step whose command or condition depends on earlier steps.</summary>
[GenerateSerializer, Alias("cavra.read-assumption")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ReadAssumption>))]
public enum ReadAssumption
{
    /// <summary>The step is treated as a change.</summary>
    None,

    /// <summary>The step looks read-only, so it needs no rollback.</summary>
    Apparent,

    /// <summary>The step is proven read-only if the values are plain operands.</summary>
    Proven,
}

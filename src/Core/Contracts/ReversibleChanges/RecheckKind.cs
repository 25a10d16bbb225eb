using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>Why an approved preview is repeated ahead of its step.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<RecheckKind>))]
public enum RecheckKind
{
    /// <summary>The run is about to stop a service, and does so only if the later step could still start.</summary>
    BeforeStop,

    /// <summary>The service has stopped, and the approval covers what it wrote meanwhile.</summary>
    AfterStop,

    /// <summary>The run is about to make its first change, and does so only if the step's scripts are unchanged.</summary>
    BeforeChange,
}

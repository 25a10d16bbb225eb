using Cavra.Actors.Runbooks.StepConnectors.Host;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>A capability that workers advertise automatically, without operator configuration.</summary>
/// <param name="Name">The name by which steps require the capability.</param>
/// <param name="Advice">How to get a worker with this capability, for error messages.</param>
public sealed record BuiltInCapability(string Name, string Advice = "start a worker that runs this version of Cavra")
{
    /// <summary>The program that must be installed on the worker for this capability, or null.</summary>
    public string? RequiredProgram { get; init; }

    /// <summary>Whether a worker is still considered complete without this capability.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The level of access to its own machine that the worker must grant to steps.</summary>
    public HostAccess RequiredAccess { get; init; }
}

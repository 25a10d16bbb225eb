using Cavra.Actors.Runbooks.StepConnectors.Host;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>A capability that workers offer by themselves: no operator names it.</summary>
/// <param name="Name">The word by which steps ask for it.</param>
/// <param name="Advice">What brings it to a worker that lacks it.</param>
public sealed record OwnCapability(string Name, string Advice = "start a worker that runs this version of Cavra")
{
    /// <summary>The program that a worker's machine needs for it; null for none.</summary>
    public string? Program { get; init; }

    /// <summary>Whether a worker without it is a whole one.</summary>
    public bool IsOptional { get; init; }

    /// <summary>What the worker must allow steps on its own machine.</summary>
    public HostAccess Access { get; init; }
}

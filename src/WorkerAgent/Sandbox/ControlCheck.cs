using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>One control looked at on this machine.</summary>
/// <param name="Name">One of <see cref="SandboxControls"/>.</param>
/// <param name="Ok">The machine provides it.</param>
/// <param name="Required">The profile demands it: when not <paramref name="Ok"/>, nothing runs under that profile here.</param>
internal sealed record ControlCheck(string Name, bool Ok, bool Required, string Detail);

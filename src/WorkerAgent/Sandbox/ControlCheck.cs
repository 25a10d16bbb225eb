using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The result of checking one sandbox control on this machine.</summary>
/// <param name="Name">One of the names in <see cref="SandboxControls"/>.</param>
/// <param name="Ok">Whether the machine provides the control.</param>
/// <param name="Required">
/// Whether the profile requires the control. If a required control is unavailable, no step runs under that profile.
/// </param>
internal sealed record ControlCheck(string Name, bool Ok, bool Required, string Detail);

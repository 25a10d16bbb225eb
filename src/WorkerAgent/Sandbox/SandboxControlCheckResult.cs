using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The result of checking one sandbox control on this machine.</summary>
/// <param name="Name">One of the names in <see cref="SandboxControlNames"/>.</param>
/// <param name="IsAvailable">Whether the machine provides the control.</param>
/// <param name="IsRequired">
/// Whether the profile requires the control. If a required control is unavailable, no step runs under that profile.
/// </param>
internal sealed record SandboxControlCheckResult(string Name, bool IsAvailable, bool IsRequired, string Detail);

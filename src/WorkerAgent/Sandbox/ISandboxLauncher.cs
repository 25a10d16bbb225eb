using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Creates sandboxes, using bubblewrap or an OCI runtime. Every implementation applies the same controls for the same request.
/// </summary>
internal interface ISandboxLauncher
{
    /// <summary>The launcher's display name, used in messages and preflight results.</summary>
    string Description { get; }

    /// <summary>The path of the program that creates the sandboxes. A verification result is valid only for this exact file.</summary>
    string ProgramPath { get; }

    /// <summary>The user that steps run as when the worker is root, or null if they run as the worker's user.</summary>
    StepUser? User { get; }

    /// <summary>Creates a sandbox. The command does not run until <see cref="SandboxedProcess.Release"/> is called.</summary>
    /// <exception cref="SandboxException">The sandbox cannot be created. Nothing has run.</exception>
    Task<SandboxedProcess> StartSandboxAsync(SandboxRequest request, CancellationToken cancellationToken);
}

using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Reports each sandbox that does not start, so that the worker notices a broken machine without polling it.</summary>
internal sealed class MonitoredSandboxLauncher(ISandboxLauncher inner, Action reportFailure) : ISandboxLauncher
{
    /// <inheritdoc/>
    public string Description => inner.Description;

    /// <inheritdoc/>
    public string ProgramPath => inner.ProgramPath;

    /// <inheritdoc/>
    public StepUser? User => inner.User;

    /// <inheritdoc/>
    public async Task<SandboxedProcess> StartSandboxAsync(SandboxRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var process = await inner.StartSandboxAsync(request, cancellationToken);
            if (process.InitPid is null) reportFailure();
            return process;
        }
        catch (SandboxException error) when (!error.IsTimeout && !cancellationToken.IsCancellationRequested)
        {
            // A timeout is not reported: it means that the machine is overloaded, and a test sandbox would time out too.
            reportFailure();
            throw;
        }
    }
}

using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>The work of one engine around a database step's changes. By default, they simply run in the step's transaction.</summary>
internal class ScriptAdapter
{
    /// <summary>Whether a statement has left the transaction, and commits on its own.</summary>
    internal bool IsStandalone { get; private protected set; }

    /// <summary>Whether the last statement commits its work in batches.</summary>
    internal bool IsBatched { get; private protected set; }

    /// <summary>Whether the server has confirmed that the transaction wrote something.</summary>
    internal virtual bool HasWritten => false;

    internal virtual Task PrepareAsync(SqlStatement statement, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Runs a statement, and returns its line for the step's output.</summary>
    /// <param name="send">Runs it in the transaction.</param>
    internal virtual Task<string> RunAsync(int index, Func<Task<string>> send, CancellationToken cancellationToken) => send();

    /// <summary>Follows the last statement, before deferred constraints are checked.</summary>
    internal virtual Task EndStatementsAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    internal virtual Task PrepareCommitAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns whether a commit without a response took effect, or null if the server does not tell.</summary>
    internal virtual Task<bool?> ResolveCommitAsync() => Task.FromResult<bool?>(null);
}

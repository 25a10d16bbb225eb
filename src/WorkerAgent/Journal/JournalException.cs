namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>Thrown when the step journal cannot be read or a line cannot be persisted. The requested operation did not take effect.</summary>
internal sealed class JournalException : Exception
{
    internal JournalException(string message)
        : base(message)
    {
    }

    internal JournalException(string message, Exception cause)
        : base(message, cause)
    {
    }
}

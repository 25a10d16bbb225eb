namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>Thrown when the step journal cannot be read or a line cannot be persisted. The requested operation did not take effect.</summary>
internal sealed class StepJournalException : Exception
{
    internal StepJournalException(string message)
        : base(message)
    {
    }

    internal StepJournalException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}

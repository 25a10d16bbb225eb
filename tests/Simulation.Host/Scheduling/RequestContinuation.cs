namespace Cavra.Actors.Simulation.Silos;

/// <summary>The code of a request that follows an await, queued to run as a later turn.</summary>
internal sealed class RequestContinuation(TurnRequest request, Task task)
{
    internal RequestContinuation? Next;

    internal void Run() => request.RunContinuation(task);
}

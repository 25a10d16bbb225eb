namespace Cavra.Actors.Simulation.Silos;

/// <summary>The code of a request that follows an await, queued to run as a later turn.</summary>
internal sealed class Continuation(Request request, Task task)
{
    internal Continuation? Next;

    internal void Run() => request.Continue(task);
}

namespace Cavra.Actors.Simulation.Silos;

/// <summary>An intrusive linked list of requests. It allocates no memory and removes any element in constant time.</summary>
internal struct RequestList
{
    internal TurnRequest? First { get; private set; }

    internal TurnRequest? Last { get; private set; }

    internal int Count { get; private set; }

    internal void Add(TurnRequest request)
    {
        request.Previous = Last;
        request.Next = null;
        if (Last is null)
            First = request;
        else
            Last.Next = request;
        Last = request;
        Count++;
    }

    internal void Remove(TurnRequest request)
    {
        if (request.Previous is null)
            First = request.Next;
        else
            request.Previous.Next = request.Next;
        if (request.Next is null)
            Last = request.Previous;
        else
            request.Next.Previous = request.Previous;
        request.Next = request.Previous = null;
        Count--;
    }

    internal List<TurnRequest> RemoveAll()
    {
        var removed = new List<TurnRequest>(Count);
        while (First is { } request)
        {
            Remove(request);
            removed.Add(request);
        }

        return removed;
    }
}

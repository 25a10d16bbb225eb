namespace Cavra.Actors.Queries;

/// <summary>
/// Thrown by readers and stores when the database is unreachable or temporarily rejects requests. The API responds with 503
/// <c>unavailable</c> and a <c>Retry-After</c> header. Journal appends return <c>AppendOutcome.Unavailable</c> instead of throwing.
/// </summary>
public sealed class StoreUnavailableException : Exception
{
    public StoreUnavailableException(string message, Exception? inner)
        : base(message, inner) { }

    public StoreUnavailableException(string message)
        : base(message) { }

    public StoreUnavailableException()
        : base("The database is temporarily unreachable.") { }
}

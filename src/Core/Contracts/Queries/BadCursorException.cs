namespace Cavra.Actors.Queries;

/// <summary>Thrown when a pagination cursor was not issued by this instance. The API responds with 400 <c>validation_failed</c>.</summary>
public sealed class BadCursorException : Exception
{
    public BadCursorException(string message, Exception? inner)
        : base(message, inner) { }

    public BadCursorException(string message)
        : base(message) { }

    public BadCursorException()
        : base("cursor: not a valid cursor for this list; omit it to start from the first page") { }
}

namespace Cavra.Actors.Storage;

/// <summary>Thrown when storage cannot start without operator action. The message explains what to do.</summary>
public sealed class StorageStartException : Exception
{
    /// <summary>Creates the exception with a stable error code.</summary>
    public StorageStartException(string code, string message, Exception? inner = null)
        : base(message, inner) => Code = code;

    /// <summary>Creates the exception with the generic code <c>storage_failed</c>.</summary>
    public StorageStartException(string message, Exception? inner = null)
        : this("storage_failed", message, inner) { }

    /// <summary>Creates the exception with the generic code <c>storage_failed</c>.</summary>
    public StorageStartException(string message)
        : this("storage_failed", message) { }

    /// <summary>Creates the exception with a generic code and message.</summary>
    public StorageStartException()
        : this("storage_failed", "Storage failed to start.") { }

    /// <summary>
    /// A stable snake_case error code, such as <c>server_missing</c>, <c>server_too_old</c>, <c>database_newer</c> or
    /// <c>database_unreachable</c>.
    /// </summary>
    public string Code { get; }
}

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>A sealed value cannot be stored or opened; the message says what is wrong and what to do, without any value.</summary>
/// <param name="code">
/// Stable: <c>installation_key_missing</c>, <c>installation_key_wrong</c>, <c>installation_key_unsafe</c>, <c>sealed_value_missing</c>,
/// <c>sealed_value_damaged</c>.
/// </param>
/// <param name="message">For people.</param>
/// <param name="cause">What failed, if anything did.</param>
public sealed class SealedValueException(string code, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The stable code.</summary>
    public string Code { get; } = code;
}

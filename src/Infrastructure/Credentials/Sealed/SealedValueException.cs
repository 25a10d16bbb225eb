namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Thrown when an encrypted value cannot be stored or decrypted. The message describes the problem and the fix, and never contains a
/// secret.
/// </summary>
/// <param name="code">
/// A stable error code: <c>installation_key_missing</c>, <c>installation_key_wrong</c>, <c>installation_key_unsafe</c>,
/// <c>sealed_value_missing</c> or <c>sealed_value_damaged</c>.
/// </param>
public sealed class SealedValueException(string code, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The stable error code.</summary>
    public string Code { get; } = code;
}

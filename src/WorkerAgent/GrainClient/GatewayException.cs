namespace Cavra.Actors.WorkerAgent.GrainClient;

/// <summary>A silo refused a call or could not be reached.</summary>
/// <param name="code">The refusal's code, or <see cref="Wire.ApiError.Unreachable"/>.</param>
/// <param name="message">The message for the operator.</param>
/// <param name="cause">The underlying error, if any.</param>
public sealed class GatewayException(string code, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The refusal's code, or <see cref="Wire.ApiError.Unreachable"/>.</summary>
    public string Code { get; } = code;
}

namespace Cavra.Actors.Sessions;

/// <summary>The values that identify what <c>cavra demo history</c> has made up.</summary>
public static class SampleMarks
{
    /// <summary>The idempotency key of every sample run. It also identifies the run as a sample in its evidence.</summary>
    public const string IdempotencyKey = "made-up-history";

    /// <summary>The trace ID of all sample data.</summary>
    public const string TraceId = "de300000000000000000000000000001";

    /// <summary>The credential of every sample host. It holds no key.</summary>
    public const string CredentialId = "cred-demo-shop";
}

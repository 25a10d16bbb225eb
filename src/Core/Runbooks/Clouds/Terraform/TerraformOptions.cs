namespace Cavra.Actors.Runbooks.Clouds.Terraform;

/// <summary>The options that the built-in step adds to those of the real tools.</summary>
public static class TerraformOptions
{
    public const string Workspace = "-workspace";

    /// <summary>An option of <c>init</c>, which each step runs first.</summary>
    public const string BackendConfig = "-backend-config";

    /// <summary>Confirms that the state is meant to be empty, although another workspace's is not.</summary>
    public const string NewState = "-new-state";

    /// <summary>The result of <see cref="TerraformBackend.FormatLocation"/>. It names the lock, and the worker verifies it.</summary>
    public const string Location = "-state-at";

    /// <summary>Makes a plan print the digest of its text, after <see cref="DigestPrefix"/>.</summary>
    public const string PrintDigest = "-digest";

    public const string DigestPrefix = "Plan digest: ";

    /// <summary>Stops an apply before its approval unless the plan's text has this digest.</summary>
    public const string ExpectedDigest = "-expect-digest";

    /// <summary>Fails a plan that is not empty.</summary>
    internal const string Drift = "-drift";

    internal static readonly string[] All = [Workspace, BackendConfig, NewState, Location, PrintDigest, ExpectedDigest, Drift];
}

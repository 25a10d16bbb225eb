using Cavra.Actors.Credentials;

namespace Cavra.Actors.Hosts;

/// <summary>A login of a run that is out, for which its worker asks for certificates.</summary>
/// <param name="Run">The run.</param>
/// <param name="Host">The host that its command is for.</param>
/// <param name="Login">Where it logs in: at that host, or at one on the way to it.</param>
/// <param name="Nonce">The text by which the worker finds the command's own output; it stands in the script.</param>
/// <param name="PublicKey">The worker's public key for it, <c>TYPE BASE64</c>.</param>
/// <param name="Call">What it runs there.</param>
public sealed record CertificateRequest(CredentialRun Run, string Host, string Login, string Nonce, string PublicKey, CertifiedCall Call);

/// <summary>Which of a step's scripts a certificate is to allow.</summary>
public enum CertifiedCall
{
    /// <summary>That of its command, or of its rollback.</summary>
    Step,

    /// <summary>The one that fetches the files which it keeps.</summary>
    Files,

    /// <summary>That of its preview, which runs again right before it.</summary>
    Preview,
}

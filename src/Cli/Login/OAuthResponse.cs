using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Login;

/// <summary>A response from an identity provider's token or device authorization endpoint. A missing field is an empty string.</summary>
internal sealed class OAuthResponse(ApiValue body)
{
    internal bool IsObject => body.IsObject;

    internal string Error => body["error"].Text;

    internal string ErrorDescription => body["error_description"].Text;

    internal string AccessToken => body["access_token"].Text;

    internal string IdToken => body["id_token"].Text;

    internal string RefreshToken => body["refresh_token"].Text;

    internal string ExpiresIn => body["expires_in"].Text;

    internal string Interval => body["interval"].Text;

    internal string DeviceCode => body["device_code"].Text;

    internal string UserCode => body["user_code"].Text;

    // Google names the field `verification_url`.
    internal string? VerificationUrl =>
        Array.Find([body["verification_uri_complete"].Text, body["verification_uri"].Text, body["verification_url"].Text], url => url.Length > 0);
}

using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;

namespace Cavra.Actors.ApiHost.Http.SignIn;

internal sealed record SignInRequest : IApiRequest, IValidatableObject
{
    [MaxLength(JwtVerifier.MaxTokenLength), Description("A token from the identity provider")]
    public string? Token { get; init; }

    [Name(200), Description("The name of an identity in dev.json (development only)")]
    public string? Subject { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Token is null == Subject is null) yield return new("specify either token or subject", ["token"]);
    }

    /// <summary>Returns a description that omits the token.</summary>
    public override string ToString() => nameof(SignInRequest);
}

internal sealed record StartSignInQuery : IApiRequest
{
    [Description("The console page to return to after sign-in")]
    public string? Return { get; init; }
}

internal sealed record SignInCallbackQuery : IApiRequest
{
    [Description("The authorization code from the identity provider")]
    public string? Code { get; init; }

    [Description("The state value that was sent to the identity provider")]
    public string? State { get; init; }
}

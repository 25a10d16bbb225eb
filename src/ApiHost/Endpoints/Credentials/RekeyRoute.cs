using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>
/// Handles <c>POST /api/v1/admin/rekey</c>. Re-encrypts the secrets that all servers share with the newest key in this server's key file.
/// The operation is idempotent.
/// </summary>
internal sealed class RekeyRoute(CredentialEditor editor)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/admin")
            .RequireAuthorization(AccessPolicies.Admin)
            .Post(
                "/rekey",
                Handle,
                new RouteDoc("Re-encrypt credentials and keys with the newest encryption key")
                {
                    Body = BodyDoc.Empty,
                    BodyExample = "{}",
                    AnswerExample = """{"key_id":"5f0c1b7a90d2e344","sealed":12,"left":0}""",
                    Codes = [ApiError.CredentialStore],
                }
            );

    private async Task Handle(HttpContext context)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null || !await body.IsGood(context)) return;
        try
        {
            var done = await editor.RekeyAsync(Named.AuthorOf(context), context.RequestAborted);
            await Answer.Json(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteString("key_id", done.KeyId);
                json.WriteNumber("sealed", done.Count);
                json.WriteNumber("left", done.Left.Count);
                json.WriteEndObject();
            });
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemAnswer.Write(context, ApiError.CredentialStore, e.Message);
        }
    }
}

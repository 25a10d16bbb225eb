using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary><c>GET /api/v1/keys</c>: the public keys by which evidence is checked.</summary>
internal sealed class KeyRoutes(EvidenceKeys keys)
{
    /// <summary>Maps the route.</summary>
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/keys")
            .WithMetadata(Access.Read)
            .Get(
                "",
                List,
                new RouteDoc("Public keys of this installation; the first one signs")
                {
                    AnswerExample =
                        """{"keys":[{"kid":"NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs","pem":"-----BEGIN PUBLIC KEY-----\n...\n-----END PUBLIC KEY-----\n","use":"evidence"}]}""",
                }
            );

    private async Task List(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        await Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteStartArray("keys");
            foreach (var key in keys.All)
            {
                json.WriteStartObject();
                json.WriteString("kid", key.KeyId);
                json.WriteString("pem", key.PublicKey.Pem);
                json.WriteString("use", "evidence");
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        });
    }
}

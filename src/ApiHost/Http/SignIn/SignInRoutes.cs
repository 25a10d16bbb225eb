using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Endpoints for console sign-in and sign-out (docs/adr/0016). They require no token, and the session endpoints accept browser requests
/// only from the console's own origin.
/// </summary>
internal sealed class SignInRoutes(ApiSettings settings, BrowserSession sessions, IssuerSignIn issuer, WallClock clock)
{
    private const string Example =
        """
        {"session":{"token":"eyJ...","expires_at":"2026-01-31T12:00:00.000Z","expires_in":300,"subject":"operator","tenant":"demo",
        "roles":["operator"]},"ways":{"issuer":null,"development":[],"why_not":null},"issuer_away":false,"issuer_sign_out":null}
        """;

    private const string SignedOut =
        """{"session":null,"ways":{"issuer":null,"development":[],"why_not":null},"issuer_away":false,"issuer_sign_out":null}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var open = routes.MapGroup("/auth").AllowAnonymous();
        open.Get(
            "/session",
            Read,
            new RouteDoc("Get the signed-in user and the available sign-in methods") { AnswerExample = Example, Codes = [ApiError.Forbidden] }
        );
        open.Post(
            "/session",
            SignIn,
            new RouteDoc("Sign in to the console with a token or a development identity")
            {
                Body = new("SignInRequest", static body => Given(body)),
                BodyExample = """{"subject":"operator"}""",
                AnswerExample = Example,
                Codes = [ApiError.Unauthorized, ApiError.Forbidden],
            }
        );
        open.Delete("/session", SignOut, new RouteDoc("Sign out of the console") { AnswerExample = SignedOut, Codes = [ApiError.Forbidden] });
        open.Get(
            "/issuer",
            issuer.Begin,
            new RouteDoc("Redirect to the identity provider to sign in")
            {
                Status = 302,
                AnswerType = "text/html",
                Query = [new("return", "The console page to return to after sign-in")],
                Codes = [ApiError.NotFound],
            }
        );
        open.Get(
            "/callback",
            issuer.End,
            new RouteDoc("Complete sign-in after the identity provider redirects back")
            {
                Status = 302,
                AnswerType = "text/html",
                Query = [new("code",
                    "The authorization code from the identity provider"), new("state", "The state value that was sent to the identity provider")],
            }
        );
    }

    private async Task Read(HttpContext context)
    {
        if (!await IsOwnPage(context)) return;
        await Tell(context, await sessions.Read(context));
    }

    private async Task SignIn(HttpContext context)
    {
        if (!await IsOwnPage(context)) return;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (given, subject) = Given(body);
        if (!await body.IsGood(context)) return;
        if (subject is not null && WhyNot(context) is { } obstacle)
        {
            await ProblemAnswer.Write(context, ApiError.Forbidden, obstacle);
            return;
        }

        var token = given?.Trim() ?? Mint(subject!);
        if (token is null || await sessions.Begin(context, token) is not { } caller)
        {
            await ProblemAnswer.Write(context, ApiError.Unauthorized,
                subject is null ? "The token is not valid for this server." : "No development identity has this name.");
            return;
        }

        await Tell(context, new BrowserToken(caller, token));
    }

    private static (string? Token, string? Subject) Given(JsonBody body)
    {
        var token = body.Text("token", "A token from the identity provider", TokenReader.MaxToken);
        var subject = body.Name("subject", "The name of an identity in dev.json (development only)", 200);
        if ((token is null) == (subject is null)) body.Fail("token", "specify either token or subject");
        return (token, subject);
    }

    private async Task SignOut(HttpContext context)
    {
        if (!await IsOwnPage(context)) return;
        var atIssuer = await issuer.SignOutAddress(context);
        await BrowserSession.End(context);
        await Tell(context, default, atIssuer);
    }

    private async ValueTask<bool> IsOwnPage(HttpContext context)
    {
        context.Response.Headers.CacheControl = "no-store";
        ConsoleOrigin.Restore(context);
        if (ConsoleOrigin.IsOwn(context.Request, settings)) return true;
        await ProblemAnswer.Write(context, ApiError.Forbidden, "This request is allowed only from the console.");
        return false;
    }

    private string? Mint(string subject)
    {
        var person = DevelopmentFiles.People.FirstOrDefault(p => p.Name == subject);
        if (person.Name is null) return null;
        using var key = DevelopmentIssuer.LoadOrCreate(settings.Data);
        return key.Mint(
            new TokenRequest
            {
                Subject = person.Name,
                Tenant = person.Tenant,
                Roles = person.Roles,
                Issuer = settings.Issuer,
                Audience = settings.Audience,
            },
            clock.Time
        );
    }

    // Development sign-in requires no credentials, so allow it only for users who can already read `dev.json`.
    private string? WhyNot(HttpContext context)
    {
        if (!settings.IsDevelopment)
            return "Development identities are unavailable because this instance uses an identity provider.";
        if (!ConsoleOrigin.IsLocalName(context.Request))
            return "Development identities are available only at http://127.0.0.1 and http://localhost. Sign in with a token.";
        return settings.DevelopmentAnywhere || LocalPeer.IsOwner(context.Connection)
            ? null
            : "The browser and the server are running as different operating system users. Sign in with a token from dev.json.";
    }

    private Task Tell(HttpContext context, BrowserToken signedIn, string? signOut = null)
    {
        var obstacle = WhyNot(context);
        context.Response.Headers.CacheControl = "no-store";
        return Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WritePropertyName("session");
            if (signedIn.Caller is { } caller) Session(json, caller, signedIn.Token);
            else json.WriteNullValue();
            json.WriteStartObject("ways");
            json.WriteString("issuer", settings.ConsoleClient is null ? null : settings.Issuer);
            json.WriteStartArray("development");
            foreach (var person in obstacle is null ? DevelopmentFiles.People : []) Person(json, person.Name, person.Tenant, person.Roles);
            json.WriteEndArray();
            json.WriteString("why_not", settings.IsDevelopment ? obstacle : null);
            json.WriteEndObject();
            json.WriteBoolean("issuer_away", signedIn.IsIssuerAway);
            json.WriteString("issuer_sign_out", signOut);
            json.WriteEndObject();
        });
    }

    private void Session(Utf8JsonWriter json, Caller caller, string token)
    {
        json.WriteStartObject();
        json.WriteString("token", token);
        json.WriteString("expires_at", caller.Expires);
        // Include a relative lifetime, because the browser's clock might be wrong.
        json.WriteNumber("expires_in", Math.Max(0, (int)(caller.Expires - clock.Time.GetUtcNow()).TotalSeconds));
        json.WriteString("subject", caller.Actor.Subject);
        json.WriteString("tenant", caller.Actor.Tenant.Value);
        Roles(json, caller.Actor.Roles);
        json.WriteEndObject();
    }

    private static void Person(Utf8JsonWriter json, string name, string tenant, IEnumerable<string> roles)
    {
        json.WriteStartObject();
        json.WriteString("name", name);
        json.WriteString("tenant", tenant);
        Roles(json, roles);
        json.WriteEndObject();
    }

    private static void Roles(Utf8JsonWriter json, IEnumerable<string> roles)
    {
        json.WriteStartArray("roles");
        foreach (var role in roles) json.WriteStringValue(role);
        json.WriteEndArray();
    }
}

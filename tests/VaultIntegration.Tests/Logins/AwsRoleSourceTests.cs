using System.Collections.Concurrent;
using Amazon.Runtime.Internal;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Aws;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Cavra.Actors.VaultIntegration.Tests.Logins;

public sealed class AwsRoleSourceTests : IAsyncLifetime
{
    private const string Session = """
        <AssumeRoleResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleResult><Credentials>
        <AccessKeyId>ASIAROLE</AccessKeyId><SecretAccessKey>planted-role-secret</SecretAccessKey><SessionToken>planted-role-token</SessionToken>
        <Expiration>2031-02-03T04:05:06Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>
        """;

    private static readonly Dictionary<string, string?> Identity = new(StringComparer.Ordinal)
    {
        ["AWS_ACCESS_KEY_ID"] = AwsStandIn.KeyId,
        ["AWS_SECRET_ACCESS_KEY"] = AwsStandIn.Secret,
        ["AWS_SESSION_TOKEN"] = AwsStandIn.SessionToken,
    };

    private readonly ConcurrentQueue<(int Status, string Body)> _responses = new();
    private readonly ConcurrentQueue<string> _requests = new();
    private LoopbackServer _sts = null!;

    public async ValueTask InitializeAsync() => _sts = await LoopbackServer.StartAsync(RespondAsync);

    public ValueTask DisposeAsync() => _sts.DisposeAsync();

    [Fact]
    public async Task Assume_PassingError_IsRetried()
    {
        _responses.Enqueue((400, FormatError("Throttling", "Rate exceeded")));

        var session = await AssumeAsync();

        session.ShouldBe(new("ASIAROLE", "planted-role-secret", "planted-role-token", new DateTimeOffset(2031, 2, 3, 4, 5, 6, TimeSpan.Zero)));
        _requests.Count.ShouldBe(2);
        var form = QueryHelpers.ParseQuery(_requests.Last());
        $"{form["RoleArn"]} {form["RoleSessionName"]} {form["ExternalId"]} {form["DurationSeconds"]}".ShouldBe($"{AwsStandIn.RoleArn} run-1 cavra:t 900");
    }

    [Fact]
    public async Task Assume_Denied_ReportsTheMessageWithoutTheToken()
    {
        _responses.Enqueue((403, FormatError("AccessDenied", $"{AwsStandIn.SessionToken} may not perform sts:TagSession\nplanted-request")));

        var error = await Should.ThrowAsync<VaultException>(AssumeAsync);

        error.Message.ShouldEndWith("HTTP 403 (AccessDenied): *** may not perform sts:TagSession");
    }

    [Theory]
    [InlineData("<html>planted</html>")]
    [InlineData("<AssumeRoleResponse><SecretAccessKey>planted</Secret")]
    public async Task Assume_UnreadableResponse_IsNotQuoted(string body)
    {
        for (var attempt = 0; attempt < 3; attempt++)
            _responses.Enqueue((200, body));

        (await Should.ThrowAsync<VaultException>(AssumeAsync)).Message.ShouldNotContain("planted");
    }

    /// <summary>The SDK's metadata service is this test's own server, which would record a request for it.</summary>
    [Fact]
    public async Task Assume_SdkVariablesSet_ContactsOnlyTheEndpoint()
    {
        (string Name, string Value)[] variables =
        [
            ("AWS_EC2_METADATA_SERVICE_ENDPOINT", _sts.Address), ("AWS_DEFAULTS_MODE", "auto"), ("AWS_USE_FIPS_ENDPOINT", "true"),
            ("AWS_ENDPOINT_URL", _sts.Address + "/other"),
        ];
        var former = variables.Select(variable => (variable.Name, Value: Environment.GetEnvironmentVariable(variable.Name))).ToList();
        try
        {
            foreach (var (name, value) in variables)
                Environment.SetEnvironmentVariable(name, value);
            FallbackInternalConfigurationFactory.Reset();

            await AssumeAsync();

            _requests.ShouldHaveSingleItem().ShouldContain("Action=AssumeRole");
        }
        finally
        {
            foreach (var (name, value) in former)
                Environment.SetEnvironmentVariable(name, value);
        }
    }

    private static string FormatError(string code, string message) =>
        $"<ErrorResponse><Error><Type>Sender</Type><Code>{code}</Code><Message>{message}</Message></Error></ErrorResponse>";

    private Task<AwsCredentials> AssumeAsync()
    {
        var roles = new AwsRoleSource(new(new(_sts.Address), AwsStandIn.Region, null, null, null), Identity.GetValueOrDefault, TimeProvider.System);
        return roles.AssumeAsync(new(AwsStandIn.RoleArn, "run-1", "cavra:t", 900), TestContext.Current.CancellationToken);
    }

    private async Task RespondAsync(HttpContext context)
    {
        _requests.Enqueue(context.Request.Path == "/" ? await LoopbackServer.ReadBodyAsync(context) : context.Request.Path.ToString());
        var (status, body) = _responses.TryDequeue(out var response) ? response : (200, Session);
        await LoopbackServer.WriteResponseAsync(context, status, "text/xml", body);
    }
}

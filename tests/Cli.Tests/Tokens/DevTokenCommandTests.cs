using System.Buffers.Text;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Cli.Tokens;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Tests.Tokens;

public sealed class DevTokenCommandTests
{
    [Theory]
    [InlineData("90s", 90)]
    [InlineData("10m", 600)]
    [InlineData("1h30m", 5400)]
    [InlineData("00:10:00", 600)]
    [InlineData("-1h", -3600)]
    [InlineData("0s", 0)]
    public void TryParse_SupportedDurationFormat_ReturnsDuration(string text, int seconds)
    {
        CliDurationParser.TryParse(text, out var duration).ShouldBeTrue();
        duration.ShouldBe(TimeSpan.FromSeconds(seconds));
    }

    [Theory]
    [InlineData("")]
    [InlineData("5")]
    [InlineData("h")]
    [InlineData("--1h")]
    [InlineData("1m1h")]
    [InlineData("99999999h")]
    public void TryParse_InvalidDuration_ReturnsFalse(string text) => CliDurationParser.TryParse(text, out _).ShouldBeFalse();

    [Fact]
    public async Task DevToken_AllOptions_AppearInClaims()
    {
        using var cli = new CliTestHarness();
        using var issuer = DevelopmentTokenIssuer.LoadOrCreate(DataDirectory.FromConfiguredPath(null, cli.Folder));

        var exitCode = await cli.RunAsync(
            "dev",
            "token",
            "--sub",
            "eve",
            "--tenant",
            "other",
            "--role",
            "operator",
            "approver",
            "--group",
            "sre",
            "--expires-in",
            "-1h",
            "--not-before",
            "-2h",
            "--aud",
            "a",
            "--iss",
            "i",
            "--kid",
            "k"
        );

        exitCode.ShouldBe(0, cli.Error);
        var parts = cli.Out.Trim().Split('.');
        using var header = JsonDocument.Parse(Base64Url.DecodeFromChars(parts[0]));
        using var claims = JsonDocument.Parse(Base64Url.DecodeFromChars(parts[1]));
        header.RootElement.GetProperty("kid").GetString().ShouldBe("k");
        claims.RootElement.GetProperty("tenant").GetString().ShouldBe("other");
        claims.RootElement.GetProperty("aud").GetString().ShouldBe("a");
        claims.RootElement.GetProperty("iss").GetString().ShouldBe("i");
        claims.RootElement.GetProperty("roles").EnumerateArray().Select(r => r.GetString()).ShouldBe(["operator", "approver", "sre"]);
        (claims.RootElement.GetProperty("exp").GetInt64() - claims.RootElement.GetProperty("iat").GetInt64()).ShouldBe(-3600);
        (claims.RootElement.GetProperty("nbf").GetInt64() - claims.RootElement.GetProperty("iat").GetInt64()).ShouldBe(-7200);
    }

    [Fact]
    public async Task DevToken_IdentityProviderConfigured_Fails()
    {
        using var cli = new CliTestHarness().WithVariable("CAVRA_JWKS", "https://issuer.example/jwks.json");
        using var issuer = DevelopmentTokenIssuer.LoadOrCreate(DataDirectory.FromConfiguredPath(null, cli.Folder));

        (await cli.RunAsync("dev", "token", "--sub", "eve")).ShouldBe(1);

        cli.Error.ShouldContain("this instance uses an identity provider");
        cli.Out.ShouldBeEmpty();
    }

    [Fact]
    public async Task DevToken_NoDevelopmentKey_PrintsError()
    {
        using var cli = new CliTestHarness().WithVariable("CAVRA_DATA", "nowhere");

        (await cli.RunAsync("dev", "token", "--sub", "eve")).ShouldBe(1);

        cli.Error.ShouldContain("has no development key");
    }

    [Fact]
    public async Task DevToken_InvalidDuration_ExitsWith2()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("dev", "token", "--sub", "eve", "--expires-in", "soon")).ShouldBe(2);

        cli.Error.ShouldContain("'soon' is not a valid duration");
    }
}

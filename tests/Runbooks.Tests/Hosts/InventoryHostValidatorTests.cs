using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.Hosts;

public sealed class InventoryHostValidatorTests
{
    [Theory]
    [InlineData("address", "192.0.2.1", "2001:db8::1", "web-1.example.com", "web_1")]
    [InlineData("user", "deploy", "_svc", "jane.doe@example.com", "a-b", "CORP\\ann", "corp.example\\ann.smith", "CORP+ann")]
    public void Validate_ValidField_ReturnsNoProblems(string field, params string[] texts)
    {
        foreach (var text in texts) HostFieldDefinitions.Schema.Validate(CreateHostWithField(field, text)).ShouldBeEmpty(text);
    }

    [Theory]
    [InlineData("address", "", "-oProxyCommand=touch pwned", "a b", "a;b", "fe80::1%eth0", "a..b", "user@host", "[::1]", "$(x)", "1:2")]
    [InlineData("user", "", "-l", "a b", "a;b", "root\n", "$USER", "\\ann", "CORP\\", "CORP\\\\ann", "CORP\\-l", "CORP\\ann\\x")]
    [InlineData("name", "", "all", "a/b", "-a", "a b")]
    public void Validate_InvalidField_NamesField(string field, params string[] texts)
    {
        foreach (var text in texts)
            HostFieldDefinitions.Schema.Validate(CreateHostWithField(field, text)).Select(p => p.Field).ShouldBe([field], text);
    }

    [Theory]
    [InlineData("192.0.2.7", true)]
    [InlineData("192.0.2.0/24,2001:db8::/32", true)]
    [InlineData("192.0.2.7/24", false)]
    [InlineData("192.0.2.7, 192.0.2.8", false)]
    [InlineData("gateway", false)]
    [InlineData("7", false)]
    [InlineData("", false)]
    public void Validate_LoginFrom_AcceptsAddressesAndNetworksLikeSshd(string from, bool isValid)
    {
        var host = CreateHostWithField("name", "web-1") with { LoginFrom = from, Certificate = true };

        HostFieldDefinitions.Schema.Validate(host).Select(p => p.Field).ShouldBe(isValid ? [] : ["login_from"]);
        HostFieldDefinitions.Schema.Validate(host with { Certificate = false }).First().Field.ShouldBe("login_from", "without a certificate it would mean nothing");
    }

    [Theory]
    [InlineData("curve25519-sha256", null)]
    [InlineData("mlkem768x25519-sha256,sntrup761x25519-sha512@openssh.com,ecdh-sha2-nistp384", null)]
    [InlineData("curve25519-sha256,diffie-hellman-group14-sha1", "'diffie-hellman-group14-sha1', which uses SHA-1")]
    [InlineData("curve25519", "unsupported algorithm 'curve25519'")]
    [InlineData("*", "unsupported algorithm")]
    [InlineData("+curve25519-sha256", "comma-separated list")]
    [InlineData("curve25519-sha256\n  User root", "comma-separated list")]
    [InlineData("curve25519-sha256,", "comma-separated list")]
    [InlineData("", "comma-separated list")]
    public void Validate_KeyExchange_AcceptsOnlyStrongAlgorithms(string algorithms, string? problem)
    {
        var problems = HostFieldDefinitions.Schema.Validate(CreateHostWithField("name", "web-1") with { KeyExchange = algorithms }).ToList();

        problems.Select(p => p.Field).ShouldBe(problem is null ? [] : ["key_exchange"]);
        if (problem is not null) problems[0].Message.ShouldContain(problem);
    }

    [Fact]
    public void Validate_DoasWithPassword_ReturnsProblem()
    {
        var host = CreateHostWithField("name", "web-1") with { BecomeCredential = "cred-sudo" };

        HostFieldDefinitions.Schema.Validate(host).ShouldBeEmpty();
        HostFieldDefinitions.Schema.Validate(host with { BecomeMethod = BecomeMethod.Doas }).Single().Message.ShouldContain("nopass");
    }

    [Theory]
    [InlineData("role", "web", null)]
    [InlineData("app.kubernetes.io/name", "web", null)]
    [InlineData("name", "web", "'name' ... reserved")]
    [InlineData("-x", "web", "key must start ... 64")]
    [InlineData("role", "", "a value must have 1 to 256 characters")]
    [InlineData("role", "a,b", "value must not contain")]
    public void ValidateLabel_KeyAndValue_ReturnsExpectedProblem(string key, string value, string? problem) =>
        TargetLabels.ValidateLabel(key, value).ShouldMention(problem);

    private static InventoryHost CreateHostWithField(string field, string text) => new()
    {
        Name = field == "name" ? text : "web-1",
        Address = field == "address" ? text : "192.0.2.1",
        User = field == "user" ? text : "deploy",
        Environment = TargetEnvironment.Dev,
        Labels = ImmutableSortedDictionary<string, string>.Empty,
    };
}

using Cavra.Actors.Notifications.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Notifications.Tests.Settings;

public sealed class NotificationConfigReaderTests
{
    private static readonly ImmutableArray<string> Events = ["approval.requested", "session.failed"];

    [Fact]
    public void ReadProviders_MixedSection_ReadsProvidersAndSkipsSenderSettings()
    {
        var providers = ReadProvidersFromJson("""
            {"Connectors": {"ALLOW_PRIVATE": "127.0.0.1:9", "timeout": "1s",
             "chat": {"type": "slack", "url_env": "SLACK_URL", "events": ["approval.requested"]},
             "pager": {"type": "pagerduty", "token_env": "PD_KEY"},
             "audit": {"type": "splunk", "url": "https://splunk.corp/x", "assurance": true},
             "mail": {"type": "email", "host": "mx", "port": 25, "tls": false, "from": "a@b", "to": ["c@d"], "assurance": true},
             "off": {"type": "webhook", "enabled": false, "url": "https://h/x", "method": "put", "headers": {"X-A": "1"}, "api_key_header": "X-K", "api_key_env": "PD_KEY", "secret_env": "PD_KEY"}}}
            """);
        providers.Select(c => c.Name).ShouldBe(["audit", "chat", "mail", "off", "pager"]);
        providers.Single(c => c.Name == "chat").Events.ShouldBe(["approval.requested"]);
        providers.Single(c => c.Name == "chat").Url.ToString().ShouldBe("https://hooks.slack.com/services/T/B/secret");
        providers.Single(c => c.Name == "chat").ToString().ShouldBe("chat (slack)");
        var pager = providers.Single(c => c.Name == "pager");
        (pager.Url.Host, pager.Token, pager.Events).ShouldBe(("events.pagerduty.com", new string('p', 32), Events));
        (providers.Single(c => c.Name == "audit").Events.IsEmpty, providers.Single(c => c.Name == "audit").IsAssuranceProvider).ShouldBe((true, true));
        var mail = providers.Single(c => c.Name == "mail");
        (mail.Url.ToString(), mail.Mail!.From, mail.Mail.To.Single(), mail.Mail.Tls).ShouldBe(("smtp://mx:25/", "a@b", "c@d", false));
        var disabled = providers.Single(c => c.Name == "off");
        (disabled.Enabled, disabled.Method, disabled.ApiKeyHeader, disabled.Headers.Single().Value).ShouldBe((false, "PUT", "X-K", "1"));
    }

    [Theory]
    [InlineData("""{"type": "carrier-pigeon", "url": "https://x"}""", "type")]
    [InlineData("""{"type": "webhook"}""", "url")]
    [InlineData("""{"type": "webhook", "url": "file:///etc/passwd"}""", "url")]
    [InlineData("""{"type": "webhook", "url": "ftp://x/y"}""", "url")]
    [InlineData("""{"type": "webhook", "url": "https://user:pw@x/y"}""", "url")]
    [InlineData("""{"type": "webhook", "url_env": "UNSET"}""", "url_env")]
    [InlineData("""{"type": "webhook", "url": "https://x", "secret": "literal"}""", "secret")]
    [InlineData("""{"type": "webhook", "url": "https://x", "token": "literal"}""", "token")]
    [InlineData("""{"type": "webhook", "url": "https://x", "method": "DELETE"}""", "method")]
    [InlineData("""{"type": "webhook", "url": "https://x", "events": ["session.exploded"]}""", "events")]
    [InlineData("""{"type": "email", "from": "a@b", "to": ["c@d"]}""", "host")]
    [InlineData("""{"type": "email", "host": "mx", "from": "a@b\r\nRCPT TO:<x@y>", "to": ["c@d"]}""", "from")]
    [InlineData("""{"type": "email", "host": "mx", "from": "a@b", "to": []}""", "to")]
    [InlineData("""{"type": "email", "host": "mx", "from": "a@b", "to": ["c"]}""", "to")]
    [InlineData("""{"type": "email", "host": "mx", "from": "a@b", "to": ["Ops <c>"]}""", "to")]
    [InlineData("""{"type": "email", "host": "mx", "from": "a@b", "to": ["Ops <c@d>, x@y"]}""", "to")]
    [InlineData("""{"type": "email", "host": "mx", "from": "a@b", "to": ["c@d"], "token_url": "https://idp.example/token"}""", "client_id")]
    [InlineData("""{"type": "email", "host": "mx", "from": "a@b", "to": ["c@d"], "username_env": "PD_KEY"}""", "password_env")]
    [InlineData(
        """{"type": "email", "host": "mx", "tls": false, "from": "a@b", "to": ["c@d"], "username_env": "PD_KEY", "password_env": "PD_KEY"}""",
        "tls"
    )]
    [InlineData("""{"type": "webhook", "url": "https://x", "enabled": "perhaps"}""", "enabled")]
    [InlineData("""{"type": "webhook", "url": "https://x", "headers": {"Authorization": "x"}}""", "headers:Authorization")]
    [InlineData("""{"type": "webhook", "url": "https://x", "headers": {"X A": "x"}}""", "headers:X A")]
    [InlineData("""{"type": "pagerduty"}""", "token_env")]
    public void ReadProviders_InvalidField_ErrorNamesSetting(string providerJson, string field) =>
        Should.Throw<NotificationSettingException>(() => ReadProvidersFromJson("""{"Connectors": {"c": """ + providerJson + "}}")).Setting.ShouldBe("Connectors:c:" + field);

    private static ImmutableArray<NotificationProviderSettings> ReadProvidersFromJson(string json)
    {
        using var stream = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(json));
        return NotificationConfigReader.ReadProviders(new ConfigurationBuilder().AddJsonStream(stream).Build(), Events, name => name switch
        {
            "SLACK_URL" => "https://hooks.slack.com/services/T/B/secret",
            "PD_KEY" => new string('p', 32),
            _ => null,
        });
    }
}

using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Tests.Settings;

public sealed class ChannelSettingsReaderTests
{
    [Theory]
    [InlineData("https://default1.2a.environment.api.powerplatform.com:443/powerautomate/automations/direct/workflows/1", "teams")]
    [InlineData("https://prod-1.westeurope.logic.azure.com/workflows/1/triggers/manual/paths/invoke", "teams")]
    [InlineData("https://a.webhook.office.com/webhookb2/1", "teams")]
    [InlineData("https://a.logic.azure.com.example/", "webhook")]
    public void Read_NoType_InfersItFromTheHost(string url, string expected) =>
        ChannelSettingsReader.Read(new() { Name = "c" }, new Dictionary<string, string> { ["url"] = url }, []).Type.ShouldBe(expected);

    [Fact]
    public void Read_InvalidValue_IsQuotedUnchanged()
    {
        var settings = new Dictionary<string, string> { ["url"] = "https://a.example" };

        Should.Throw<NotificationSettingException>(() => ChannelSettingsReader.Read(new() { Name = "c", Events = ["my_env"] }, settings, []))
            .Message.ShouldContain("'my_env'");
    }
}

using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.SystemTests.Notifications;

/// <summary>Connects a server to the Slack stand-in.</summary>
internal sealed class SlackSetup(Func<string, HttpClient> createClient)
{
    public const string Channel = "C1";

    public async Task AddAppWithButtonsAsync(SlackStandIn slack)
    {
        var policy = new { data = TeamPolicyText.Narrow("preset: team\nsettings: {slack_approvals: allow}"), reason = "test" };
        var proposal = await SendAsync("admin", "POST policy/proposals", policy);
        await SendAsync("admin2", $"POST policy/proposals/{proposal["proposal_id"]}/accept", new { });
        await SendAsync("admin", "PUT notification-channels/slack", slack.CreateChannelRequest(Channel));
    }

    public async Task<JsonNode> SendAsync(string user, string route, object body)
    {
        using var http = createClient(user);
        using var request = new HttpRequestMessage(new(route.Split(' ')[0]), "/api/v1/" + route.Split(' ')[1]);
        request.Content = JsonContent.Create(body);
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        return JsonNode.Parse(text)!;
    }
}

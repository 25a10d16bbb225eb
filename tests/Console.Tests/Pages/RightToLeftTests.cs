using System.Net.Http.Headers;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>
/// Verifies that right-to-left names of users, runbooks and hosts do not reorder the surrounding text. For example, "5 min ago by NAME"
/// keeps its order.
/// </summary>
[Collection(ConsoleCollection.Name)]
public sealed class RightToLeftTests(ConsoleFixture fixture)
{
    private const string UserName = "ليلى";
    private const string Ticket = "حادثة-12";

    // Right-to-left text must be alone in its bidirectional context: an isolated element or its own block.
    private const string FindUnisolatedTextScript = """
        () => {
          const found = []
          const texts = document.createTreeWalker(document.querySelector('#page'), NodeFilter.SHOW_TEXT)
          while (texts.nextNode()) {
            const text = texts.currentNode
            if (!/[\u0590-\u08FF]/.test(text.data) || text.parentElement.closest('code, textarea, option, .mono, .unseen')) continue
            let scope = text.parentElement
            while (scope.localName !== 'bdi' && getComputedStyle(scope).display.startsWith('inline')) scope = scope.parentElement
            const isAlone = scope.localName === 'bdi' || scope.textContent.trim() === text.data.trim()
            if (!isAlone) found.push(`${scope.localName}.${scope.className}: ${scope.textContent}`)
          }
          return found
        }
        """;

    private const string Yaml = """
        runbook_id: rb-rtl
        title: تحرير مساحة 1
        owner: فريق العمليات
        environments: [dev]
        steps:
          - {name: قياس 2, command: [/bin/echo, x], critical: true}
        """;

    [Fact]
    public async Task RightToLeftNames_OnEveryPage_AreIsolated()
    {
        using var api = new HttpClient { BaseAddress = fixture.Address };
        api.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", fixture.CreateToken(UserName, "admin", "operator"));
        var run = await SeedDataAsync(api);
        await using var person = await fixture.SignInWithRolesAsync("نور", "approver", "auditor", "admin");
        var problems = new List<string>();
        foreach (var address in new[]
        {
            "/", "/executions?show=all", $"/executions/{run}?step=1", $"/executions/{run}?tab=timeline", $"/executions/{run}?tab=plan", "/approvals",
            "/runbooks?text=rb-rtl", "/runbooks/rb-rtl", "/runbooks/rb-rtl?tab=versions", "/hosts", "/hosts/rtl-1",
            "/schedules", "/schedules?name=rtl", "/accounts", "/accounts?name=rtl", "/audit", "/audit?tab=report&show=all",
        })
        {
            await person.NavigateAsync(address);
            problems.AddRange((await person.Page.EvaluateAsync<string[]>(FindUnisolatedTextScript)).Select(f => $"{address}: {f}"));
        }

        problems.ShouldBeEmpty();
    }

    /// <summary>Creates resources owned by the test user, starts a run and returns its ID.</summary>
    private static async Task<long> SeedDataAsync(HttpClient api)
    {
        await ConsoleTestRunbooks.SaveRunbookAsync(api, "rb-rtl", Yaml);
        var labels = new { owner = "فريق البيانات" };
        await SendApiRequestAsync(api, HttpMethod.Put, "hosts/rtl-1", new { address = "192.0.2.1", user = "ops", environment = "dev", labels });
        await SendApiRequestAsync(api, HttpMethod.Put, "schedules/rtl", new { runbook_id = "rb-rtl", ticket_id = Ticket, cron = "0 3 1 1 *", reason = "كل سنة" });
        await SendApiRequestAsync(api, HttpMethod.Put, "accounts/rtl", new { kind = "agent", owner = UserName, team = "فريق", description = "وصف" });
        var start = new { ticket_id = Ticket, runbook_id = "rb-rtl", environment_profile = "dev-flex", reason = "قرص ممتلئ" };
        var run = (await SendApiRequestAsync(api, HttpMethod.Post, "executions", start)).GetProperty("session_id").GetInt64();
        await SendApiRequestAsync(api, HttpMethod.Post, $"executions/{run}/comments", new { text = "تعليق" });
        return run;
    }

    private static async Task<JsonElement> SendApiRequestAsync(HttpClient client, HttpMethod method, string path, object body)
    {
        using var request = new HttpRequestMessage(method, new Uri($"/api/v1/{path}", UriKind.Relative)) { Content = JsonContent.Create(body) };
        using var response = await client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        return JsonDocument.Parse(text).RootElement;
    }
}

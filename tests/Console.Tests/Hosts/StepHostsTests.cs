using System.Text.Json.Nodes;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Hosts;

/// <summary>Tests how the console shows the per-host status that the API reports for a step.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class StepHostsTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task StepHosts_ThousandHosts_ShowsCountsAndRendersOnlyVisibleRows()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-6002");
        await using var person = await fixture.SignInAsync("viewer");
        var page = person.Page;
        await page.RouteAsync($"**/api/v1/executions/{session}?view=brief", async route =>
        {
            var response = await route.FetchAsync();
            var view = JsonNode.Parse(await response.TextAsync())!;
            view["steps"]![1]!["hosts"] = new JsonArray([.. Enumerable.Range(1, 1000).Select(n => (JsonNode)CreateHostStatus(n))]);
            await route.FulfillAsync(new() { Response = response, Body = view.ToJsonString() });
        });
        await page.GotoAsync($"/executions/{session}?step=2");
        var hosts = page.GetByRole(AriaRole.Region, new() { Name = "Hosts in step 2" });
        await hosts.GetByText("1,000 hosts: 37 succeeded, 2 failed, 961 pending").WaitForAsync();
        (await hosts.Locator("[data-host]").First.GetAttributeAsync("data-host")).ShouldBe("web-38");
        (await hosts.Locator("[data-host]").CountAsync()).ShouldBeLessThan(60);
        (await PageQualityChecker.FindProblemsAsync(person, "console-hosts-of-a-step")).ShouldBeEmpty();
        await hosts.GetByLabel("Find a host in this step").FillAsync("web-1000");
        await hosts.GetByRole(AriaRole.Region, new() { Name = "1 host" }).WaitForAsync();
        (await hosts.Locator("[data-host]").AllInnerTextsAsync()).ShouldHaveSingleItem().ShouldContain("Pending");
    }

    private static JsonObject CreateHostStatus(int n) => new() { ["host"] = $"web-{n}", ["state"] = n <= 37 ? "succeeded" : n <= 39 ? "failed" : "pending" };
}

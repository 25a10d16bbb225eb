using System.Collections.Concurrent;
using Cavra.Actors.ConsoleTests.Browser;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>Verifies that the run list shows each run's progress and failed step without fetching step details.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class SessionListProgressTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task SessionList_FailedSession_ShowsStepIndicatorsAndError()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7981", "/srv", code: 3);
        await using var person = await fixture.SignInAsync("viewer");
        var requests = new ConcurrentQueue<string>();
        person.Page.Request += (_, request) => requests.Enqueue(request.Url);

        await person.Page.GotoAsync("/executions?text=INC-7981");

        var row = person.Page.Locator("[data-session]");
        await row.GetByTitle("1 of 2 steps done").WaitForAsync();
        (await row.Locator(".pip").EvaluateAllAsync<string[]>("pips => pips.map(p => p.className)")).ShouldBe(["pip pip-succeeded", "pip pip-failed"]);
        await row.GetByText("Failed at step 2 (Clean), exit 3: no space left on /srv").WaitForAsync();
        var listRequests = requests.Where(u => u.Contains("/api/v1/executions?", StringComparison.Ordinal)).ToList();
        listRequests.ShouldNotBeEmpty();
        listRequests.ShouldAllBe(u => u.Contains("steps=false", StringComparison.Ordinal));
    }
}

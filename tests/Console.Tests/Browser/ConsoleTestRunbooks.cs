using System.Net.Http.Json;

namespace Cavra.Actors.ConsoleTests.Browser;

/// <summary>Short sample runbooks that each demonstrate one feature, with helpers that save and start them through the API.</summary>
internal static class ConsoleTestRunbooks
{
    public static readonly (string Id, string Yaml)[] All =
    [
        ("rb-gated", """
            runbook_id: rb-gated
            title: Free space on the database volume
            owner: sre
            environments: [dev, staging, prod]
            prechecks:
              - {name: Measure the volume, shell: true, command: "echo 'volume /srv/db is 93% full'; echo 'largest: debug.dump, 41 GiB'", confidence_score: 0.99}
            steps:
              - name: Empty the debug dump
                command: ["/bin/echo", "emptied", "/srv/db/debug.dump"]
                critical: true
                blast_radius: medium
                targets: ["host:db-1"]
                rollback: {command: ["/bin/echo", "restored", "/srv/db/debug.dump"], conditions: [failure]}
            postchecks:
              - {name: Measure again, command: ["/bin/echo", "volume /srv/db is 41% full"], confidence_score: 0.99}
            """),
        ("rb-undo", """
            runbook_id: rb-undo
            title: Prepare, ask, act
            owner: sre
            environments: [dev, staging]
            steps:
              - {name: Prepare, command: ["/bin/echo", "prepared"], confidence_score: 0.99, rollback: {command: ["/bin/echo", "taken back"], conditions: [failure]}}
              - {name: Act, command: ["/bin/echo", "acted"], critical: true}
            """),
        ("rb-lines", """
            runbook_id: rb-lines
            title: Count slowly
            owner: sre
            environments: [dev]
            steps:
              - {name: Count, shell: true, command: "for n in $(seq 1 60); do echo \"line $n\"; sleep 0.1; done", confidence_score: 0.99}
            """),
        ("rb-hostile", """
            runbook_id: rb-hostile
            title: "<img src=x onerror=alert('title')> & <script>alert(1)</script>"
            owner: sre
            environments: [dev]
            steps:
              - name: "<b onmouseover=alert('name')>bold</b>"
                command: ["/bin/echo", "<script>document.title='owned'</script><img src=x onerror=alert(2)>\u202Egnp.exe"]
                critical: true
            """),
        ("rb-long", """
            runbook_id: rb-long
            title: Write a long log and fail
            owner: sre
            environments: [dev]
            steps:
              - name: Write
                shell: true
                command: "seq -f 'entry %.0f of the long log' 1 200000; echo no space left >&2; exit 3"
                on_failure: fail
                confidence_score: 0.99
            """),
    ];

    /// <summary>Starts a session through the API and returns its ID.</summary>
    public static async Task<long> StartSessionAsync(HttpClient operatorClient, string runbook, string ticket, string profile = "dev-flex")
    {
        using var response = await operatorClient.PostAsJsonAsync(
            "/api/v1/executions",
            new
            {
                ticket_id = ticket,
                runbook_id = runbook,
                environment_profile = profile,
            }
        );
        var text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        return JsonDocument.Parse(text).RootElement.GetProperty("session_id").GetInt64();
    }

    public static async Task SaveRunbookAsync(HttpClient admin, string id, string yaml)
    {
        using var content = new StringContent(yaml, Encoding.UTF8, "application/yaml");
        using var response = await admin.PutAsync(new Uri($"/api/v1/runbooks/{id}", UriKind.Relative), content);
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
    }
}

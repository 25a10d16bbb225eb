using System.Net.Http.Headers;

namespace Cavra.Actors.Testing;

/// <summary>Creates many inventory hosts and a rolling update for them. The hosts do not exist, so no worker may run the steps for real.</summary>
public static class LargeRolloutSeeder
{
    public const string RunbookId = "rb-large-rollout";
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    public static string GetHostName(int number) => FormattableString.Invariant($"web-{number:0000}.shop.example.org");

    /// <summary>Adds dev hosts with the label <c>role=large</c>.</summary>
    public static async Task ImportHostsAsync(HttpClient admin, int hostCount)
    {
        var hosts = Enumerable.Range(1, hostCount).Select(n => new
        {
            name = GetHostName(n),
            address = "127.0.0.1",
            user = "deploy",
            labels = new { role = "large" },
            key_credential = "cred-large",
            host_keys = HostKey,
        });
        await SendAsync(admin, HttpMethod.Put, "/api/v1/credentials/cred-large?scope=dev", "not a key, because nothing logs in");
        await SendAsync(admin, HttpMethod.Post, "/api/v1/hosts/import?source=large&environment=dev", JsonSerializer.Serialize(hosts));
    }

    /// <summary>Saves a runbook that requires approval and then runs its steps on one host at a time. Each step has a rollback.</summary>
    /// <remarks>If the input <c>all</c> is false, only the first step runs on each host, and the others are skipped.</remarks>
    public static Task SaveRolloutAsync(HttpClient admin, int stepsPerHost)
    {
        var steps = Enumerable.Range(1, stepsPerHost).Select(n =>
            $"      - {{name: Update part {n}, command: [touch, /tmp/part-{n}], rollback: {{command: [rm, /tmp/part-{n}]}}, critical: true, "
                + $"retry: {{max_attempts: 0}}{(n > 1 ? ", when: inputs.all" : "")}}}\n");
        var yaml = $$"""
            runbook_id: {{RunbookId}}
            title: Update all web servers
            owner: sre
            environments: [dev]
            inputs: [{name: all, type: boolean, default: true}]
            steps:
              - name: Update
                hosts: role=large
                rollout: {at_once: 1}
                steps:
            {{string.Concat(steps)}}
            """;
        return SendAsync(admin, HttpMethod.Put, "/api/v1/runbooks/" + RunbookId, yaml, "application/yaml");
    }

    private static async Task SendAsync(HttpClient http, HttpMethod method, string path, string body, string type = "application/octet-stream")
    {
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body)) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative)) { Content = content };
        using var response = await http.SendAsync(request);
        if (!response.IsSuccessStatusCode)
            throw new InvalidOperationException($"{method} {path}: {(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}");
    }
}

using Cavra.Actors.Clouds;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.VaultIntegration.Aws;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Clouds;

/// <summary>A step that has its login.</summary>
/// <param name="Notice">What the step's log must record about the login, or null.</param>
internal sealed record CloudLogin(StepExecution Step, string? Notice = null);

/// <summary>Turns a cloud's leased credential, or a session of its role, into the variables that its programs read.</summary>
/// <param name="roles">Null if the worker has no AWS identity.</param>
internal sealed class CloudLoginProvider(AwsRoleSource? roles)
{
    private const int MaxSessionNameLength = 64;

    /// <exception cref="StepStartException">The login is unavailable, or cannot be masked.</exception>
    internal async Task<CloudLogin> LogInAsync(StepExecution step, PlannedCloud cloud, CancellationToken cancellationToken)
    {
        try
        {
            if (cloud.GetRole(step.Planned!.Login) is { } role)
                return await AssumeRoleAsync(step, cloud, role, cancellationToken);
            return new(cloud.GetCredential(step.Planned.Login) is { } id ? UseCredential(step, cloud, id) : step);
        }
        catch (Exception error) when (error is VaultException or SecretRefusedException or FormatException)
        {
            throw new StepStartException(StepReason.CredentialError, $"cannot log in to the cloud {cloud.Name}: {error.Message}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new StepStartException(StepReason.Cancelled, "the step was stopped before it ran");
        }
    }

    internal static string FormatSessionName(long run, string? requester)
    {
        var person = (requester ?? "unknown").Select(c => char.IsAsciiLetterOrDigit(c) || "_+=,.@-".Contains(c, StringComparison.Ordinal) ? c : '-');
        return string.Concat(FormattableString.Invariant($"cavra-run-{run}-").Concat(person).Take(MaxSessionNameLength));
    }

    private static StepExecution UseCredential(StepExecution step, PlannedCloud cloud, string id)
    {
        var file = step.Credentials.First(credential => credential.Id == id);
        if (cloud is { Provider: CloudProviders.Google, TokenVariable: null })
        {
            var key = file with { Content = CloudKeyFile.RemoveByteOrderMark(file.Content) };
            CloudCredentialParser.MaskKeyFile(key, step.Redactor);
            var path = $"{ConnectorLaunch.CredentialsDirectory}/{id}";
            return step with
            {
                Credentials = step.Credentials.Replace(file, key),
                Environment = step.Environment.SetItem("GOOGLE_APPLICATION_CREDENTIALS", path).SetItem("CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE", path),
            };
        }

        var variables = cloud.TokenVariable is { } name
            ? [new SecretVariable(name, CloudCredentialParser.ReadToken(file, step.Redactor))]
            : CloudCredentialParser.ReadVariables(file, step.Redactor, cloud.Variables.Select(variable => variable.Key));
        return step with { Credentials = step.Credentials.Remove(file), SecretEnvironment = step.SecretEnvironment.AddRange(variables) };
    }

    private static SecretVariable CreateMasked(string name, string value, Redactor redactor)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        redactor.RegisterSecret(name, bytes);
        return new(name, bytes);
    }

    private async Task<CloudLogin> AssumeRoleAsync(StepExecution step, PlannedCloud cloud, string role, CancellationToken cancellationToken)
    {
        if (roles is null)
            throw new VaultException("this worker has no AWS identity. Set CAVRA_VAULT__AWS_STS_ENDPOINT on it (docs/guides/clouds.md)");

        var run = step.Assignment!;
        var needed = step.Timeout + TimeSpan.FromSeconds(step.Planned!.GraceSeconds);
        var wanted = Math.Min((int)step.Timeout.TotalSeconds + StepGrace.GetSeconds(step.Planned), cloud.MaxRoleSeconds);
        var seconds = Math.Max(AwsRoleSource.MinDurationSeconds, wanted + PlannedCloud.RoleMarginSeconds);
        var request = new AwsRoleRequest(role, FormatSessionName(run.SessionId.Value, run.Requester), $"cavra:{run.TenantId.Value}", seconds);
        var session = await roles.AssumeAsync(request, cancellationToken);
        if (session is not { SessionToken: { } token, ExpiresAt: { } expiry } || expiry < step.GetServerTime?.Invoke() + needed)
            throw new VaultException($"the session of {role} would expire before the step's timeout");

        SecretVariable[] variables =
        [
            CreateMasked("AWS_ACCESS_KEY_ID", session.AccessKeyId, step.Redactor),
            CreateMasked("AWS_SECRET_ACCESS_KEY", session.SecretAccessKey, step.Redactor),
            CreateMasked("AWS_SESSION_TOKEN", token, step.Redactor),
        ];
        var notice = string.Create(
            CultureInfo.InvariantCulture, $"assumed {role} as {request.SessionName}; its credential expires at {expiry.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");
        return new(step with { SecretEnvironment = step.SecretEnvironment.AddRange(variables) }, notice);
    }
}

using System.Net;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Client;

/// <summary>A request to the API failed.</summary>
public abstract class CavraException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the server may have applied the request, or may still apply it.</summary>
    public bool IsOutcomeUnknown { get; internal set; }
}

/// <summary>The server, or a proxy in front of it, responded with an error.</summary>
public sealed class ApiProblemException : CavraException
{
    private ApiProblemException(HttpStatusCode status, Problem problem)
        : base(problem.Code.Length > 0 ? $"{problem.Code}: {problem.Detail}" : $"The server responded with {status}.")
    {
        Status = status;
        Problem = problem;
        // The API or its database is down, a proxy cannot reach the API, or the same request is already in progress.
        IsOutcomeUnknown = status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
            || Code == "idempotency_in_progress";
    }

    public HttpStatusCode Status { get; }

    /// <summary>The problem details, which are empty if the response was not JSON.</summary>
    public Problem Problem { get; }

    /// <summary>The stable error code, such as <c>not_found</c>, or an empty string.</summary>
    public string Code => Problem.Code;

    public static ApiProblemException FromResponse(HttpStatusCode status, byte[] body)
    {
        try
        {
            return new(status, new Problem(JsonElement.Parse(body)));
        }
        catch (JsonException)
        {
            return new(status, Problem.Empty);
        }
    }
}

/// <summary>The server could not be reached, or its response did not arrive.</summary>
public sealed class ApiConnectionException(string message, Exception innerException) : CavraException(message, innerException);

/// <summary>A successful response was not JSON, so the URL probably does not belong to a Cavra server.</summary>
public sealed class InvalidResponseException(string message) : CavraException(message);

/// <summary>The request was not sent, because one of its values cannot be expressed in HTTP.</summary>
public sealed class InvalidRequestException(string message) : CavraException(message);

using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Workers;

/// <summary>The refusals that several requests of a worker share.</summary>
public static class WorkerRefusals
{
    public static readonly Refusal NotRegistered = Refusal.Create(ApiError.WorkerNotRegistered, "Register first: POST /api/v1/agent/register.");
}
